def limit(x):
    return min(x, 19)


def clamp(x):
    return limit(x)
