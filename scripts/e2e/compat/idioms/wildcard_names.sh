# The names of wildcard certificates contain a literal asterisk.
zooctl barrier set '/renew/*.example.com'; zooctl barrier set /renew/www.example.com
zooctl barrier clear '/renew/*.example.com'
zooctl barrier wait '/renew/*.example.com' -w 0
zooctl barrier wait '/renew/*' -w 0
zooctl create -p /certs/www.example.com pending
zooctl wait '/certs/\*.example.com' --gone -w 0
zooctl create '/certs/*.example.com' issued
zooctl wait '/certs/*.example.com' --value issued -w 0
