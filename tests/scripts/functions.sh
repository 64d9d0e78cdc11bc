# Bash reads this file before each command of a recording.
set -euo pipefail
unset BASH_ENV

# http PATH [CURL OPTIONS]: prints the response with its headers.
http() { curl --silent --show-error --max-time 300 --dump-header - "$SN17_URL$1" "${@:2}"; }

# The same with the API key.
api() { http "$@" --header "Authorization: Bearer $SN17_KEY"; }

# wait_for PATTERN COMMAND...: repeats the command until its output matches, and prints that output.
wait_for() {
    local output
    until output=$("${@:2}") && grep -q -- "$1" <<< "$output"; do
        ((SECONDS < 300)) || { echo "the output never matched $1: $output" >&2; return 1; }
        sleep 0.5
    done
    printf '%s\n' "$output"
}

# mcp METHOD PARAMS: prints the response of a new MCP server. The server's input must stay open until it has responded.
mcp() {
    local client='{"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "script", "version": "1"}}'
    rm -f .mcp && mkfifo .mcp
    sn17 mcp --folder . < .mcp | {
        echo "{\"jsonrpc\": \"2.0\", \"id\": 1, \"method\": \"initialize\", \"params\": $client}" >&3
        read -r _
        echo '{"jsonrpc": "2.0", "method": "notifications/initialized"}' >&3
        echo "{\"jsonrpc\": \"2.0\", \"id\": 2, \"method\": \"$1\", \"params\": $2}" >&3
        head -n 1
    } 3> .mcp
}

# tool NAME ARGUMENTS: calls an MCP tool.
tool() { mcp tools/call "{\"name\": \"$1\", \"arguments\": $2}"; }

# Turns a batch's plan into the request that submits its rows, as the manual does with jq.
submissions() {
    python3 -c 'import json, sys
plan = json.load(sys.stdin)
json.dump({"run": plan["batch"]["run"], "rows": [row["submit"] for row in plan["rows"] if row["submit"]]}, sys.stdout)'
}

# Turns lines of the form `LABEL  VALUE` into a JSON object without the values, so that a command may gain labels.
labels() {
    python3 -c 'import json, sys
json.dump({line.split("  ")[0]: None for line in sys.stdin if "  " in line and not line.startswith(" ")}, sys.stdout)'
}

# header WORD: prints the header of each table whose first column is WORD.
header() { grep -- "^ *$1  "; }
