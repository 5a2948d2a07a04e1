"""Makes a Slack app for Python call Live Tea instead of Slack, without a change to the app.

    PYTHONPATH=/the/folder/of/this/file python3 app.py

Python runs a file with this name before the app. Each client of slack_sdk, which Bolt uses too,
then gets the address in SLACK_API_URL. Other code gets an error when it connects to Slack. So the
token stays here.
"""

import os
import re
import sys
from importlib.machinery import PathFinder

SLACK_HOST = re.compile(r"(^|\.)slack\.com\.?$", re.IGNORECASE)
ADDRESS = os.environ.get("SLACK_API_URL", "").rstrip("/") + "/"

if not re.match(r"https?://[^/]", ADDRESS):
    print("sitecustomize.py: set SLACK_API_URL, for example to https://chat.example.com/api/",
          file=sys.stderr, flush=True)
    os._exit(1)  # after an exception in this file, Python would run the app anyway


def set_address(client_class):
    """Gives all clients of this class our address, and ignores any other that they are given."""
    client_class.BASE_URL = ADDRESS
    client_class.base_url = property(lambda client: ADDRESS, lambda client, url: None)


def use_tls_on_any_port(module):
    """The default socket client uses TLS only on port 443, even for a wss:// URL."""
    import ssl
    connect = module._establish_new_socket_connection

    def connect_with_tls(**options):
        socket = connect(**options)
        if isinstance(socket, ssl.SSLSocket) or not ADDRESS.startswith("https:"):
            return socket
        socket.settimeout(options["receive_timeout"])
        context = options.get("ssl_context") or ssl.create_default_context()
        return context.wrap_socket(socket, server_hostname=options["server_hostname"])

    module._establish_new_socket_connection = connect_with_tls


def refuse_slack(ssl):
    """HTTPS and WebSocket clients start TLS with one of two methods, also when they use a proxy."""
    def guarded(wrap):
        def wrap_unless_slack(*args, **options):
            for host in (*args, options.get("server_hostname")):
                if isinstance(host, str) and SLACK_HOST.search(host):
                    message = (f"sitecustomize.py: refused to connect to {host}. "
                               "Set the address in the app.")
                    print(message, file=sys.stderr)
                    raise PermissionError(message)
            return wrap(*args, **options)
        return wrap_unless_slack

    ssl.SSLContext.wrap_socket = guarded(ssl.SSLContext.wrap_socket)
    ssl.SSLContext.wrap_bio = guarded(ssl.SSLContext.wrap_bio)


PATCHES = {
    "slack_sdk.web.base_client": lambda module: set_address(module.BaseClient),
    "slack_sdk.web.async_base_client": lambda module: set_address(module.AsyncBaseClient),
    "slack_sdk.web.legacy_base_client": lambda module: set_address(module.LegacyBaseClient),
    "slack.web.base_client": lambda module: set_address(module.BaseClient),
    "slack.web.async_base_client": lambda module: set_address(module.AsyncBaseClient),
    "slack_sdk.socket_mode.builtin.internals": use_tls_on_any_port,
    "ssl": refuse_slack,
}


class Patcher:
    """Patches each module when the app imports it. If the patch fails, the import fails too."""

    @staticmethod
    def find_spec(name, path, target=None):
        spec = PathFinder.find_spec(name, path, target) if name in PATCHES else None
        if spec is None:
            return None
        run = spec.loader.exec_module

        def run_and_patch(module):
            run(module)
            if module.__name__ == name:  # the modules of a zip file share their loader
                PATCHES[name](module)

        spec.loader.exec_module = run_and_patch
        return spec


sys.meta_path.insert(0, Patcher)
for loaded in PATCHES.keys() & sys.modules.keys():
    PATCHES[loaded](sys.modules[loaded])
