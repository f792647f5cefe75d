"""Mutual TLS within a cluster. Scheduler and workers derive the same key from the user's token, so none is sent."""

from datetime import datetime, timezone

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from distributed import Security

from .account import Account


def derive_credentials(account: Account, cluster: str) -> tuple[str, str]:
    """Certificate and key in PEM. Ed25519 signs without randomness, so every host gets the same certificate."""
    key = Ed25519PrivateKey.from_private_bytes(account.derive(f"tls\n{cluster}"))
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, f"dask-{cluster}")])
    certificate = x509.CertificateBuilder(
        issuer_name=name,
        subject_name=name,
        public_key=key.public_key(),
        serial_number=1,
        # Only this cluster trusts the certificate, so its use ends with the cluster.
        not_valid_before=datetime(2020, 1, 1, tzinfo=timezone.utc),
        not_valid_after=datetime(9999, 1, 1, tzinfo=timezone.utc),
    ).sign(key, None)
    return (
        certificate.public_bytes(Encoding.PEM).decode(),
        key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode(),
    )


def create_security(account: Account, cluster: str) -> Security:
    certificate, key = derive_credentials(account, cluster)
    roles = ("client", "scheduler", "worker")
    return Security(
        require_encryption=True,
        tls_ca_file=certificate,
        **{f"tls_{role}_cert": certificate for role in roles},
        **{f"tls_{role}_key": key for role in roles},
    )
