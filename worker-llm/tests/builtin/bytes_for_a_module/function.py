import base64
def f(value):
    return base64.b64encode(value)
