# Crontab entries and deployment steps.
zooctl lock run /locks/backup --try -- sh -c 'echo backup; exit 3'
zooctl lock run /locks/backup -w 5 -- echo waited
echo input | zooctl lock run /locks/backup -- cat
zooctl lock run /locks/daily --once-per 1d -- echo first
zooctl lock run /locks/daily --once-per 1d -- echo second
zooctl lock run /locks/a -- sh -c 'umask; echo "$ZOOCTL_LOCK_PATH"; pwd'
zooctl semaphore run /limits/builds --permits 2 -- echo permitted
zooctl barrier set /gates/deploy
zooctl barrier clear /gates/deploy
zooctl barrier wait /gates/deploy && echo deploy
build=$(zooctl counter add /builds 1); echo "build $build"
