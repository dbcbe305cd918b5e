import pandas as pd
import scipy
import yaml


def by_region(sales):
    return sales.groupby("region").sum()


def variance(df):
    return df / (df - 2)


def age(born):
    return pd.Timestamp("today").year - born


def two_packages(text):
    return scipy.stats.zscore(yaml.safe_load(text))


def inner_import(text):
    import toml
    return toml.loads(text)
