import re
from math import sqrt

try:
    from numpy import *
except ImportError:
    pass

LIMIT = 3


def root(x):
    return sqrt(x)


def total(x):
    return sum(x)


def words(x):
    return re.split(" ", x)[:LIMIT]
