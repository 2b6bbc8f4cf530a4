"""Deploys Zhongkui in a data centre: the authority's servers, and an agent on each machine."""

from feitian_sim.authority.authorizer import Authorizer
from feitian_sim.authority.config import ZhongkuiConfig
from feitian_sim.authority.credentials import CredentialIssuer
from feitian_sim.authority.server import AUTHORITY_PORT, AUTHORITY_ROLE, ELECTION, SERVICE, STATE_PATH, AuthorityServer
from feitian_sim.authority.state import AuthorityState, to_bytes
from feitian_sim.authority.trust_agent import KeyUpdateAgent
from feitian_sim.hardware import Machine
from feitian_sim.kuafu import NameResolver
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.cell_context import CellContext


class AuthorityCell:
    """Zhongkui's deployment in one cluster: the authority servers, and a trust agent on every machine."""

    def __init__(self, context: CellContext, config: ZhongkuiConfig) -> None:
        sim, kuafu, datacenter = context.sim, context.kuafu, context.datacenter
        assert isinstance(context.identities, CredentialIssuer), "the authority issues the credentials of all processes"
        assert isinstance(kuafu.guard, Authorizer), "the authority distributes the keys that verify calls"
        self.issuer, self.authorizer = issuer, authorizer = context.identities, kuafu.guard
        self._nuwa = context.cell(NuwaCell)
        election = context.election(SERVICE, ELECTION, config.session)
        self._nuwa.make(STATE_PATH, to_bytes(AuthorityState(issuer.keyring, issuer.revocations)))
        machines = (*datacenter.machines, *datacenter.client_machines)
        peers = context.machines(AUTHORITY_ROLE)
        #: The addresses of the authority's servers, which are part of every machine's configuration.
        self.addresses = addresses = [f"tcp://{machine.name}:{AUTHORITY_PORT}" for machine in peers]
        # The agents first: a machine that restarts starts its processes in the order in which they were made.
        self.agents = [
            KeyUpdateAgent(sim, kuafu, machine, issuer, authorizer, self.get_resolver, addresses) for machine in machines
        ]
        self.servers = context.servers(
            AUTHORITY_ROLE,
            lambda machine, _: AuthorityServer(
                sim=sim,
                kuafu=kuafu,
                machine=machine,
                election=election,
                issuing=issuer,
                config=config,
                everybody=machines,
                peers=peers,
                authorizer=authorizer,
            ),
            leads=lambda server: server.term is not None,
            name=AUTHORITY_ROLE,
        )
        for agent in self.agents:
            context.host(agent.process.daemon)

    def get_resolver(self, machine: Machine) -> NameResolver:
        """The name resolver of a machine."""
        return self._nuwa.agent(machine).resolver
