# Empty batches, dead tasks, and trees that were partly deleted.
: | zooctl pool submit /empty/pool --lines
zooctl pool wait /empty/pool
: | zooctl queue push /empty/queue --lines
zooctl queue len /empty/queue
zooctl rm -rf /empty
for n in 1 2; do zooctl pool submit /p "$n" --id "$n"; done
zooctl pool worker /p --name worker --until-empty -- cat
zooctl pool wait /p --text --forget
zooctl rm -r /p/dead
zooctl pool submit /p x --id repaired
zooctl rm -r /p
for n in 0 1 2; do zooctl create -p -s /app/j- "$n"; done
zooctl rm /app/j-0000000000 /app/j-0000000001
zooctl rm -r /app
XDG_STATE_HOME=$HOME/.local/application zooctl mkdir /app
zooctl undo
zooctl create -s /app/j- new | tail -c 2
