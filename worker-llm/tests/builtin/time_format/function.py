from datetime import datetime

def f(text):
    return datetime.strptime(text, '%d %b %Y').month
