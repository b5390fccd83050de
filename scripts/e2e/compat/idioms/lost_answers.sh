# Scripts rely on exit code 0, even when a write is rejected or its reply is lost.
for n in 1 2 3; do zooctl queue push /q "item $n"; done
zooctl proxy --quiet --fault 'lose-reply delete /**/q/entries/* once' -- zooctl queue pop /q >first
zooctl proxy --quiet --fault 'expire delete /**/q/entries/* once' -- zooctl queue pop /q >second
zooctl proxy --quiet --fault 'error Throttled delete /**/q/taken/* once' -- zooctl queue pop /q >third
# Two pops compete for one item. The first loses its session and is slow to learn the outcome.
zooctl queue push /one item
zooctl proxy --quiet --fault 'expire delete /**/one/entries/* once' --fault 'silence 3s sync once' -- zooctl queue pop /one >lost &
  until [ -s lost ]; do sleep 0.05; done
  zooctl queue pop /one -w 1m >taken
  wait $!
