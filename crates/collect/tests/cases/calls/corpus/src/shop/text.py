def clip(value, limit=3):
    """
    >>> clip('doctest', limit=2)
    """
    return tidy(value)[:limit] or clip('recursive')

def tidy(raw):
    return raw.strip() + '.'

class Till:
    def tax(self, amount, rate):
        return amount * rate
