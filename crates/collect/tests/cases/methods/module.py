from dataclasses import dataclass
from enum import Enum


class Taxi:
    NIGHT = 1.5

    def __init__(self, base: int, free_km=2, api_key="k7Gh29xQp1"):
        self._base = base
        self.free_km = free_km
        self.rides = []
        self.log = open("rides.log", "a")

    @property
    def base(self):
        return self._base

    def fare(self, km: int):
        free_km = self.free_km
        return self.base + 2 * max(0, km - free_km)

    @property
    def income(self):
        return sum(self.fare(km) * (self.NIGHT if hour < 6 else 1) for km, hour in self.rides)

    def ride(self, km, hour):
        self.rides.append((km, hour))
        return self.fare(km)

    def round_trip(self, km):
        return self.ride(km, 8) + self.ride(km, 17)

    def logged(self, km):
        return self.log.write(str(km * 2))

    def cheaper(self, others):
        return min([self, *others], key=lambda taxi: taxi.base)

    def __str__(self):
        return ", ".join(f"{km} km" for km, _ in self.rides)

    async def call(self, place):
        return place

    class Meter:
        def ticks(self, km):
            return km * 1000 // self.step


@dataclass
class Plot:
    width: int
    depth: int = 10

    @property
    def price(self):
        raise NotImplementedError

    def cost(self):
        return self.width * self.depth * self.price


class Size(Enum):
    SMALL = 1

    def steps_to_small(self):
        return abs(self.value - self.SMALL.value)


if __name__ == "__main__":

    def tip(fare):
        return fare // 10 + 1
