# Missing or deleted paths, and arguments that are zero or negative.
zooctl mirror /none empty --once
zooctl create -p /app/motd hello; zooctl mirror /app conf --once; zooctl rm -r /app
zooctl mirror /app conf --once --delete-extra
timeout 5 zooctl barrier enter /phase -n 2 -w 0
zooctl pool init /jobs --keep 4; zooctl pool init /jobs --tries 3; zooctl pool submit /jobs task --id one
timeout 5 zooctl pool wait /jobs -w 0
zooctl create /versioned; zooctl set /versioned newer; zooctl rm /versioned --version 0
zooctl counter add /c -1
zooctl counter add /c -1 --timeout 60
zooctl lock run /l --try 5 -- echo ran
zooctl lock run /l -n 5 -- echo ran
