"""Authority: Zhongkui, the platform's authentication and authorization service.

``authorizer`` checks every call at every port; ``credentials`` issues the initial credentials; ``server`` is the service
that renews capabilities, rotates keys and revokes; ``trust_agent`` delivers new keys and revocations to machines;
``renewal`` renews the capabilities of processes. ``wiring`` puts them on machines.
"""

from feitian_sim.authority.authorizer import Authorizer
from feitian_sim.authority.config import ZhongkuiConfig
from feitian_sim.authority.credentials import Credential, CredentialIssuer

__all__ = ["Authorizer", "Credential", "CredentialIssuer", "ZhongkuiConfig"]
