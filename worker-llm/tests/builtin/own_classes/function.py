from dataclasses import dataclass
from enum import Enum

class Size(Enum):
    SMALL = 1
    LARGE = 3

@dataclass
class Item:
    size: Size
    count: int

Items = list[Item]

def f(items: Items):
    assert all(isinstance(item, Item) for item in items)
    return sum(item.count * Size(item.size).value for item in items)
