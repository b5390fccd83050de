# A SIGINT that the job sends to itself must not kill the calling script.
# always: on a terminal
zooctl lock run /l -- timeout -s INT 0.1 tail -f /dev/null; test $? = 124
