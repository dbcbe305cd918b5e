def clip(value, limit=1):
    return value * limit

clip("other")
