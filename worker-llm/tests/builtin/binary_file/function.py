import struct

def f(file):
    return struct.unpack('>h', file.read(2))[0]
