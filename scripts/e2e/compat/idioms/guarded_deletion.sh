# A job is deleted only if its claim is unchanged, so the claim comes first.
zooctl mkdir -p /jobs/claim /jobs/input
zooctl set /jobs/claim renewed
zooctl rm -v 0 /jobs/claim /jobs/input
zooctl ls /jobs
