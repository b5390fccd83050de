# A script acts on a status of 0, also when the answer to a write is lost or refused.
for n in 1 2 3; do zooctl queue push /q "item $n"; done
zooctl proxy --quiet --fault 'lose-reply delete /**/q/entries/* once' -- zooctl queue pop /q >first
zooctl proxy --quiet --fault 'expire delete /**/q/entries/* once' -- zooctl queue pop /q >second
zooctl proxy --quiet --fault 'error Throttled delete /**/q/taken/* once' -- zooctl queue pop /q >third
# Two pops for one item: the first loses its session, and is slow to find out what has happened.
zooctl queue push /one item
zooctl proxy --quiet --fault 'expire delete /**/one/entries/* once' --fault 'silence 3s sync once' -- zooctl queue pop /one >lost &
  until [ -s lost ]; do sleep 0.05; done
  zooctl queue pop /one -w 1m >taken
  wait $!
