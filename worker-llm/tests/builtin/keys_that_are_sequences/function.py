def f(table):
    return [len(key) for key in table.keys()]
