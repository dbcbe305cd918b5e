import math
import random
from datetime import date

import numpy as np
from math import floor
from models import Order
from taxes import tax


def total(order: Order, limit: int = 3) -> int:
    return tax(order) + min(order.count, limit)


def saved(order: Order):
    return order.save() + 1


def doubled(values: np.ndarray):
    return values * 2 + 1


def quarter(day: str):
    return math.ceil(date.fromisoformat(day).month / 3)


def half(number):
    return floor(number / 2)


class Grid:
    WIDTH = 8

    @staticmethod
    def gap(a, b):
        return abs(a - b) % Grid.WIDTH

    @staticmethod
    def mix(cells):
        random.shuffle(cells)


def steps(a, b):
    return Grid.gap(a, b) * 2


from datetime import date
from numpy import floor

if __name__ == "__main__":
    import math
