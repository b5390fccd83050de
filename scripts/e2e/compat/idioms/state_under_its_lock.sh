# One znode both stores a value and serves as the lock for it.
zooctl create /state
zooctl lock run /state -- zooctl set /state done
zooctl ls /state
zooctl count /state
zooctl get /state
zooctl export /state --stable
zooctl rm /state
zooctl lock run /gate -- zooctl barrier set /gate
