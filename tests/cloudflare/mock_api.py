"""A mock of the parts of Cloudflare's API that wrangler uses to deploy a Worker and to change its secrets.

It prints its URL, and serves until its standard input closes. It also plays the deployed Worker's `/readyz`.
`GET /state` returns the Worker, and `PUT /outage` with `true` makes every change fail. Any other request is an error,
which `/state` lists.
"""

import json
import re
import sys
import threading
from email import policy
from email.parser import BytesParser
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

TOKEN = "the-token-of-the-tests"
ACCOUNT = "0123456789abcdef0123456789abcdef"
SUBDOMAIN = "tests"
VERSION = "01234567-89ab-cdef-0123-456789abcdef"
SCRIPT = re.compile(r"/workers/(?:scripts|services|workers)/([a-z0-9_][a-z0-9_-]{0,62})(/.*)?")
# A variable or secret may have 5 KB.
VALUE_BYTES_MAX = 5 << 10

state: dict[str, Any] = {"name": None, "bindings": {}, "uploads": 0, "outage": False, "unexpected": [], "subdomain": {}}


class ApiError(Exception):
    def __init__(self, status: int, code: int, message: str) -> None:
        super().__init__(message)
        self.status = status
        self.code = code


def require(condition: object, message: str) -> None:
    if not condition:
        raise ApiError(400, 10021, message)


def read_version(content_type: str, body: bytes) -> dict[str, Any]:
    form = BytesParser(policy=policy.HTTP).parsebytes(f"Content-Type: {content_type}\r\n\r\n".encode() + body)
    parts = {part.get_param("name", header="content-disposition"): part for part in form.iter_parts()}
    metadata = json.loads(parts["metadata"].get_content())
    main = parts.get(metadata["main_module"])
    require(main and main.get_content_type() == "application/javascript+module", "no main module")
    bindings = {key: old for key, old in state["bindings"].items() if old["type"] in metadata.get("keep_bindings", [])}
    for binding in metadata["bindings"]:
        if binding["type"] == "inherit":
            require(binding["name"] in state["bindings"], "nothing to inherit")
            binding = state["bindings"][binding["name"]]
        require(len(binding["text"].encode()) <= VALUE_BYTES_MAX, "a value is too large")
        bindings[binding["name"]] = binding
    modules = sorted(part.get_content_type() for key, part in parts.items() if key != "metadata")
    return {"bindings": bindings, "modules": modules, "uploads": state["uploads"] + 1}


def patch_secrets(content_type: str, body: bytes) -> object:
    require(content_type == "application/merge-patch+json", "not a merge patch")
    for name, secret in json.loads(body)["secrets"].items():
        require(state["bindings"].get(name, {}).get("type") != "plain_text", "binding name already in use")
        if secret is None:
            state["bindings"].pop(name, None)
        else:
            state["bindings"][name] = secret
    return {}


def script(method: str, name: str, rest: str, content_type: str, body: bytes) -> object:
    if (method, rest) == ("PUT", ""):
        state.update(read_version(content_type, body), name=name)
        return {"id": name, "tag": "tag", "startup_time_ms": 1, "deployment_id": VERSION}
    if name != state["name"]:
        raise ApiError(404, 10007, "This Worker does not exist on your account.")
    match method, rest:
        case "GET", "":
            subdomain = state["subdomain"] | {"url": f"https://{name}.{SUBDOMAIN}.workers.dev"}
            deployed = {"tag": "tag", "tags": [], "last_deployed_from": "wrangler"}
            return {"subdomain": subdomain, "default_environment": {"script": deployed}}
        case "GET", "/settings":
            return {"bindings": []}
        case "PATCH", "/script-settings":
            return json.loads(body)
        case "GET", "/secrets":
            return [
                {"name": key, "type": old["type"]}
                for key, old in state["bindings"].items()
                if old["type"] == "secret_text"
            ]
        case "POST", "/versions":
            state["version"] = read_version(content_type, body)
            return {"id": VERSION, "startup_time_ms": 1, "resources": {"script": {"etag": "etag"}}, "metadata": {}}
        case "POST", "/deployments":
            require(json.loads(body)["versions"] == [{"version_id": VERSION, "percentage": 100}], "unknown version")
            state.update(state.pop("version"))
            return {"id": VERSION}
        case "GET", "/deployments":
            return {"deployments": [{"id": VERSION, "versions": [{"version_id": VERSION, "percentage": 100}]}]}
        case "POST", "/domains/changeset":
            return {"added": json.loads(body), "removed": [], "updated": [], "conflicting": []}
        case "PUT", "/domains/records":
            state["domains"] = [origin["hostname"] for origin in json.loads(body)["origins"]]
            return {}
        case "PATCH", "/secrets-bulk":
            return patch_secrets(content_type, body)
        case "POST", "/subdomain":
            state["subdomain"] = json.loads(body)
            return state["subdomain"]
        case "PUT", "/schedules":
            state["schedules"] = json.loads(body)
            return {"schedules": state["schedules"]}
    raise LookupError


def api(method: str, path: str, content_type: str, body: bytes) -> object:
    if method != "GET" and state["outage"]:
        raise ApiError(403, 10023, "the mock has an outage")
    account = {"id": ACCOUNT, "name": "Tests"}
    if (method, path) == ("GET", "/accounts"):
        return [account]
    if (method, path) == ("GET", "/memberships"):
        return [{"account": account}]
    path = path.removeprefix(f"/accounts/{ACCOUNT}")
    if (method, path) == ("GET", "/workers/subdomain"):
        return {"subdomain": SUBDOMAIN}
    if found := SCRIPT.fullmatch(path):
        return script(method, found[1], found[2] or "", content_type, body)
    raise LookupError


class Handler(BaseHTTPRequestHandler):
    def respond(self, status: int, content: object, access_key: str = "") -> None:
        body = json.dumps(content).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        if access_key:
            self.send_header("x-sn17-access-key", access_key)
        self.end_headers()
        self.wfile.write(body)

    def serve(self) -> None:
        path = self.path.partition("?")[0]
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if path == "/state":
            self.respond(200, state)
        elif path == "/outage":
            state["outage"] = json.loads(body)
            self.respond(200, {})
        elif path == "/readyz":
            key = state["bindings"].get("AWS_ACCESS_KEY_ID", {}).get("text", "")
            self.respond(200 if key else 404, {}, key[-4:])
        else:
            self.serve_api(path.removeprefix("/client/v4"), body)

    def serve_api(self, path: str, body: bytes) -> None:
        try:
            if self.headers.get("Authorization") != f"Bearer {TOKEN}":
                raise ApiError(403, 9109, "Invalid access token")
            try:
                result = api(self.command, path, self.headers.get("Content-Type", ""), body)
            except LookupError:
                state["unexpected"].append(f"{self.command} {path}")
                raise ApiError(404, 7003, "No route for that URI") from None
            self.respond(200, {"success": True, "errors": [], "messages": [], "result": result})
        except ApiError as error:
            errors = [{"code": error.code, "message": str(error)}]
            self.respond(error.status, {"success": False, "errors": errors, "messages": [], "result": None})

    do_GET = do_PUT = do_POST = do_PATCH = do_DELETE = serve


if __name__ == "__main__":
    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    print(f"http://127.0.0.1:{server.server_port}", flush=True)
    sys.stdin.read()
