# Flags and paths that were typed from memory.
zooctl semaphore take /s --id holder --limit 1
zooctl semaphore run /s --permits 1 --limit 600 -- true
zooctl semaphore run /s --limit 500 -- true
zooctl queue push /q a.png --name resize
zooctl queue push /q b.png --name resize
mkdir conf && echo 80 >conf/port
zooctl apply conf 127.0.0.1:2999/app
zooctl mkdir -p 127.0.0.1:2998/app
SECRET=password zooctl --auth digest:env:SECRET ls /q/entries
