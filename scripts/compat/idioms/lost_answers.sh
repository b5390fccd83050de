# A script acts on a status of 0, also when the answer to a write is lost or refused.
for n in 1 2 3; do zooctl queue push /q "item $n"; done
zooctl proxy --quiet --fault 'lose-reply delete /**/q/entries/* once' -- zooctl queue pop /q >first
zooctl proxy --quiet --fault 'expire delete /**/q/entries/* once' -- zooctl queue pop /q >second
zooctl proxy --quiet --fault 'error Throttled delete /**/q/taken/* once' -- zooctl queue pop /q >third
