import os, sys
import os.path
import numpy as np
import subprocess
from numpy.linalg import norm
from time import strftime, time

LIMIT = 10


def joined(folder, name):
    return os.path.join(folder, name)


def expanded(path):
    return os.path.expanduser(path)


def is_large(number):
    return number > sys.maxsize


def first_argument(number):
    return sys.argv[number]


def formatted(parts):
    return strftime("%Y", parts)


def age(start):
    return time() - start


def length(vector):
    return norm(np.asarray(vector))


def run(command):
    return subprocess.run(command)


class Shape:
    sides = 4

    def without_self(self, a, b=2):
        """Adds.

        Twice.
        """
        text = """kept
        as it is"""
        return a + b, text  # and a comment

    def on_lines(
        self,
        number: int,
    ) -> int:
        if number > LIMIT:
            return LIMIT
        return number

    @staticmethod
    def fixed(number):
        return number + 1

    def with_self(self, number):
        return self.sides * number

    def default_of_class(self, number=sides):
        return number

    def private(self, number):
        return __helper(number)

    def calls_itself(self, number):
        return calls_itself(number)

    def joined(self, folder):
        return folder

    def without_return(self, number):
        print(number)

    @property
    def decorated(self):
        return 1

    @classmethod
    def of_class(cls, number):
        return number

    def __add__(self, other):
        return other

    def calls_others(self, number):
        return self.fixed(number) * self.countdown(number)

    def countdown(self, number):
        return self.countdown(number - 1) + 1 if number else 0

    def calls_dependent(self, number):
        return self.with_self(number)

    def calls_dependent_indirectly(self, number):
        return self.calls_dependent(number)

    def hides_the_other(self, fixed):
        return self.fixed(fixed)


def with_helper(words):
    def last(word):
        return word[-1]
    return sorted(words, key=last)


def returns_helper(number):
    def add(other):
        return number + other
    return add


def imports_allowed(number):
    from math import sqrt
    return sqrt(number)


def imports_partly_allowed(path):
    import os
    return os.listdir(path)


from numpy import round


def replaced_builtin(vector):
    return round(vector)


def imports_the_clock(year):
    import datetime
    return datetime.date.today().year - year
