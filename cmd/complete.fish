# fish completion for zooctl
function __zooctl_complete
    set -l words (commandline -opc | string unescape)
    set -l typed (commandline -ct)
    if set -l dash (contains -i -- -- $words) # after --, complete the command that zooctl runs
        set -e words[1..$dash]
        complete -C (string join -- ' ' (string escape -- $words) "$typed")
        return
    end
    for i in (seq (count $words))
        # Expand a variable only if it forms a whole word.
        if set -l name (string match -rg -- '^\$([A-Za-z_]\w*)$' $words[$i]); and set -q $name
            set words[$i] "$$name"
        end
    end
    # The word may end in an unclosed quote or an incomplete backslash escape.
    set -l word (string unescape -- "$typed"; or string unescape -- "$typed'"; or string unescape -- "$typed\""; or string unescape -- "$typed\\")
    set -l program (string replace -r '^~/' "$HOME/" -- $words[1])
    set -lx ZOOCTL_COMPLETE_PARENTS 1
    set -l answer ($program __complete $words[2..] "$word" 2>/dev/null)
    or return
    set -l directive (string sub -s 2 -- $answer[-1])
    set -e answer[-1]
    if set -q answer[1]
        set -l flag (string match -r -- '^--[^=]*=' "$word")
        printf '%s\n' "$flag"$answer
    else if test (math "bitand($directive, 4)") = 0
        if string match -q -- '~/*' "$typed" # __fish_complete_path does not expand the tilde
            __fish_complete_path "$HOME"(string sub -s 2 -- "$word") | string replace -- "$HOME/" '~/'
        else
            __fish_complete_path "$word"
        end
    end
end
complete -c zooctl -e
complete -c zooctl -f -a '(__zooctl_complete)'
