# Searches in multiline and empty values.
zooctl create -p /app/config $'{\n  "debug":\n    true\n}\n'; zooctl create /app/empty
zooctl grep -l '(?s)debug.*true' /app
zooctl grep -l '(?is)DEBUG.*TRUE' /app
zooctl grep -l '(?ms)debug.*true$' /app
zooctl grep -l '"debug":\s*true' /app
zooctl grep -l '\{[^}]*true' /app
zooctl grep -l '^$' /app
zooctl grep -F $'debug\nabsent' /app
