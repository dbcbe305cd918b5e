"""Evaluates NetworkPolicies by the rules of the Kubernetes API."""

from dataclasses import dataclass, field
from ipaddress import ip_address, ip_network


@dataclass
class Host:
    """A pod, or without a namespace only an address."""

    namespace: str = ""
    labels: dict = field(default_factory=dict)
    address: str = "10.244.7.7"


def selects(selector, labels):
    for term in selector.get("matchExpressions", []):
        assert term["operator"] == "In", term
        if labels.get(term["key"]) not in term["values"]:
            return False
    return selector.get("matchLabels", {}).items() <= labels.items()


def is_peer(peer, namespace, host):
    if "ipBlock" in peer:
        return ip_address(host.address) in ip_network(peer["ipBlock"]["cidr"])
    namespaces = peer.get("namespaceSelector", {"matchLabels": {"kubernetes.io/metadata.name": namespace}})
    is_in_namespace = host.namespace and selects(namespaces, {"kubernetes.io/metadata.name": host.namespace})
    return is_in_namespace and selects(peer.get("podSelector", {}), host.labels)


def permits(documents, direction, pod, other, protocol, port):
    is_isolated = False
    for policy in documents:
        if policy["kind"] != "NetworkPolicy" or policy["metadata"]["namespace"] != pod.namespace:
            continue
        spec = policy["spec"]
        if direction not in spec["policyTypes"] or not selects(spec["podSelector"], pod.labels):
            continue
        is_isolated = True
        for rule in spec.get(direction.lower()) or []:
            peers = rule.get("to") or rule.get("from")
            ports = rule.get("ports")
            has_peer = not peers or any(is_peer(peer, pod.namespace, other) for peer in peers)
            has_port = not ports or any((one["protocol"], one.get("port", port)) == (protocol, port) for one in ports)
            if has_peer and has_port:
                return True
    return not is_isolated


def reaches(documents, source, target, port, protocol="TCP"):
    may_send = permits(documents, "Egress", source, target, protocol, port)
    return may_send and permits(documents, "Ingress", target, source, protocol, port)
