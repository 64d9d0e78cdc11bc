# A generator command that does what the mock service says: an error status makes it exit with 1, and a reset makes it crash.
port=${1##*:} prompt=$2 out=$3

exec 3<>"/dev/tcp/127.0.0.1/$port"
printf 'POST /run HTTP/1.1\r\ncontent-length: %d\r\n\r\n%s' "${#prompt}" "$prompt" >&3
read -r _ status _ <&3 || kill -KILL $$
while read -r header <&3 && [ "$header" != $'\r' ]; do :; done

if [ "$status" != 200 ]; then
    echo "status $status: $(/bin/cat <&3)" >&2
    exit 1
fi
/bin/cat <&3 >"$out"
