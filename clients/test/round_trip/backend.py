"""backend.py URL: publishes an event and a run, and prints what a subscription to each receives."""

import os
import sys

from sse_cluster import Client

with Client(sys.argv[1], secret=os.environ["JWT_SECRET"]) as events:
    events.publish("orders/42", {"state": "paid"})
    for event in events.subscribe("orders/42", last=1):
        print(event.data)
        break

    events.write("chat/7", iter(["Grüß ", "dich"]), new=True)
    print("".join(event.data for event in events.subscribe("chat/7") if event.event == "message"))
