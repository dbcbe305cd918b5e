from base64 import b64encode as encoded

def f(x):
    return encoded(x)
