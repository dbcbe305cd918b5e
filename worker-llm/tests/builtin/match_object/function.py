def f(found):
    return found.group(0).upper()
