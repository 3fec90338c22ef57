from typing import Any

from django.core.management.base import BaseCommand

from ...models import Order, events, publish_order


class Command(BaseCommand):
    help = "Publishes every order, and removes the values of orders that no longer exist."

    def handle(self, *args: Any, **options: Any) -> None:
        in_database = set(Order.objects.values_list("pk", flat=True))
        in_cluster = {int(channel.removeprefix("orders/")) for channel in events.values("orders/*", match=True)}
        order_ids = in_database | in_cluster
        for order_id in order_ids:
            publish_order(order_id)
        self.stdout.write(f"Orders synchronized: {len(order_ids)}")
