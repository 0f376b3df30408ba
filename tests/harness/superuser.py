"""The superuser of test cells, in the forms that settings, commands and the console take."""
import base64
import hashlib

SUPER = "super:secret"
SUPER_DIGEST = "super:" + base64.b64encode(hashlib.sha1(SUPER.encode()).digest()).decode()
AS_SUPER = ("--auth", "digest:super:secret")
SUPER_LOGIN = ("super", "secret")
