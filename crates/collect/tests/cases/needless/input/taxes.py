from models import Order


def tax(order: Order):
    return order.price // 5
