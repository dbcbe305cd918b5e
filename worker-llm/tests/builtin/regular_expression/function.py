import re
CODE = re.compile(r"([A-Z]{2})-(\d+)")
def f(value):
    return CODE.match(value).groups()
