# Producers and consumers of queues and pools.
zooctl queue push /todo first
zooctl queue push /todo second
zooctl queue push /todo report --id today
printf 'a\nb\n' | zooctl queue push /todo --lines
job=$(zooctl queue pop /todo) && echo "run $job"
zooctl queue len /todo
zooctl queue ls /todo
while job=$(zooctl queue pop /todo); do echo "$job"; done
seq 3 | zooctl queue push /numbers --lines
zooctl queue work /numbers --until-empty -- sh -c 'read -r n; echo $((n * n))'
zooctl pool submit /jobs task --id one
zooctl pool worker /jobs --name worker --until-empty -- cat
zooctl pool wait /jobs one | cut -f 1-4
