# Each version continues from the other's value.
for format in text int32 int64; do
  "$A" counter add "/$format" 41 --format "$format"
  prints 42 "$B" counter add "/$format" --format "$format"
  prints 42 "$A" counter get "/$format" --format "$format"
done
first=$("$A" counter next /next)
[ "$("$B" counter next /next)" -gt "$first" ]
