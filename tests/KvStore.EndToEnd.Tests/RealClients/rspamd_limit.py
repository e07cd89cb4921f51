"""Checks that Rspamd servers, one for each port, share a rate limit. Usage: rspamd_limit.py PORT...

Only the rate limit module is loaded, and the name server is a socket of this program, so Rspamd contacts nothing else.
"""
import contextlib
import http.client
import json
import pathlib
import socket
import subprocess
import sys
import tempfile
import time
import uuid

BURST, PATIENCE = 5, 60
SETTINGS = """
options {{
  filters = ""; tempdir = "{folder}"; hs_cache_dir = "{folder}"; url_tld = "{folder}/tlds";
  disable_hyperscan = true; disable_monitored = true; task_timeout = 180s;
  dns {{ nameserver = ["127.0.0.1:{dns}"]; }}
}}
lang_detection {{ languages_enable = ["en"]; }}
logging {{ type = "console"; level = "error"; }}
actions {{ reject = 15; }}
worker "normal" {{ bind_socket = "{folder}/socket"; count = 1; }}
modules {{ path = "$PLUGINSDIR/ratelimit.lua"; }}
redis {{ servers = "127.0.0.1:{port}"; timeout = 60s; }}
ratelimit {{ rates {{ user {{ bucket {{ burst = {burst}; rate = "1 / 1d"; }} }} }} }}
"""


def start(stack, port, dns):
    folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
    (folder / "tlds").write_text("test\n")
    (folder / "conf").write_text(SETTINGS.format(folder=folder, port=port, dns=dns, burst=BURST))
    folders = [f"--var={name}={folder}" for name in ("CONFDIR", "LOCAL_CONFDIR", "DBDIR", "RUNDIR", "LOGDIR")]
    # --insecure keeps the present user, who may be root.
    command = ["rspamd", "--no-fork", "--insecure", "--config", folder / "conf", *folders]
    process = stack.enter_context(subprocess.Popen(command, stdout=sys.stderr))
    stack.callback(process.terminate)
    return process, folder / "socket"


def check(server, user):
    (process, path), deadline = server, time.monotonic() + PATIENCE
    with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        while connection.sock.connect_ex(str(path)):
            assert process.poll() is None and time.monotonic() < deadline, "Rspamd has not started"
            time.sleep(0.05)
        envelope = {"User": user, "From": f"{user}@mail.test", "Rcpt": "to@mail.test"}
        connection.request("POST", "/checkv2", "Subject: hello\r\n\r\nHello\r\n", envelope)
        return json.load(connection.getresponse())["action"]


with contextlib.ExitStack() as stack:
    names = stack.enter_context(socket.socket(type=socket.SOCK_DGRAM))
    names.bind(("127.0.0.1", 0))
    servers = [start(stack, port, names.getsockname()[1]) for port in sys.argv[1:]]
    # A server lets messages pass until it has loaded its scripts.
    for server in servers:
        user, deadline = uuid.uuid4().hex, time.monotonic() + PATIENCE
        while check(server, user) != "soft reject":
            assert time.monotonic() < deadline, "the rate limit lets every message pass"
            time.sleep(0.05)
    user = uuid.uuid4().hex
    actions = [check(servers[n % len(servers)], user) for n in range(2 * BURST)]
    assert actions == ["no action"] * BURST + ["soft reject"] * BURST, actions
    for process, _ in servers:
        process.terminate()
print("ok")
