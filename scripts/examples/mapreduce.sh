#!/usr/bin/env bash
# Counts the words in the files of a directory that several machines share. One machine
# says what there is to do, and then any number of them do it:
#
#   mapreduce.sh plan /counts/monday /shared/texts
#   mapreduce.sh work /counts/monday /shared/texts
#
# The first phase counts the words of each file, the second adds up the counts of each first
# letter. Between them stands a latch, which every file hits once it is counted: nobody adds
# up before. The result is in /shared/texts/sums. A machine may die at any time: the others
# do its share, and more can join them. If a file cannot be counted, every machine exits
# with 1. Every run wants a path of its own.
set -euo pipefail
path=$2 dir=$3

map() { # counts the words of a file into a file for each first letter
  file=$(cat)
  [[ -r $dir/$file ]] || exit 65 # another try would not help
  tr -cs '[:alpha:]' '\n' < "$dir/$file" | tr '[:upper:]' '[:lower:]' | sed '/^$/d' | sort | uniq -c |
    awk -v out="$dir/counts/$file." '{ print $2, $1 > out substr($2, 1, 1) }'
  zooctl latch hit "$path/counted" --id "$file"
}

reduce() { # adds up the counts of a first letter
  letter=$(cat)
  find "$dir/counts" -name "*.$letter" -exec cat {} + |
    awk '{ sum[$1] += $2 } END { for (word in sum) print word, sum[word] }' | sort > "$dir/sums/$letter"
}

case $1 in
  plan)
    files=$(cd "$dir" && find . -maxdepth 1 -type f | sed 's|^\./||')
    zooctl latch create "$path/counted" "$(grep -c . <<< "$files")"
    rm -rf "$dir/counts" "$dir/sums"
    mkdir "$dir/counts" "$dir/sums"
    printf '%s\n' {a..z} | zooctl queue push "$path/reduce" --lines
    zooctl queue push "$path/map" --lines <<< "$files"
    zooctl create "$path/planned"
    ;;
  work)
    zooctl wait "$path/planned" > /dev/null
    zooctl queue work "$path/map" -j 2 --until-empty --halt -- "$0" map "$path" "$dir"
    zooctl latch wait "$path/counted"
    zooctl queue work "$path/reduce" -j 2 --until-empty --halt -- "$0" reduce "$path" "$dir"
    ;;
  map | reduce) "$1" ;;
esac
