from .scale_limits import clamp


class Scale:
    def doubled(self, x):
        return 2 * x

    def limited(self, x):
        return clamp(self.doubled(x))

    def limit(self, x):
        return x + 1000

    def with_two_limits(self, x):
        return self.limit(x) + clamp(x)
