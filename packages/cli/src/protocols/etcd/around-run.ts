// Sets up `corral run` for etcd clients: local ports, the `etcd` shim and an optional TLS proxy.
import { requireLocalPorts } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import { Witness, freePort } from '@corral/witness';
import type { Context } from '../../context/context.js';
import type { BootFlags } from '../../temporary-cluster/boot.js';
import type { RunSetting } from '../../temporary-cluster/protocol.js';
import type { Surroundings } from '../../temporary-cluster/surroundings.js';
import { chooseAddresses, withTemplates } from './addresses.js';
import { LocalPorts, rethrowPortError } from './local-ports.js';
import { EtcdShim } from './shim/shim.js';
import { certify } from './tls.js';

/** Validates the addresses before the cluster boots. Throws UsageError, or ClusterError E_PORT_TAKEN. */
export async function prepareRun(flags: BootFlags, context: Context): Promise<RunSetting> {
  const addresses = await chooseAddresses(flags);
  const { ports } = addresses;
  await requireLocalPorts(ports).catch(rethrowPortError);
  const isTls = flags.tls === true;
  // With TLS, this process listens on the user's ports and forwards to a plaintext port of the cluster.
  const ofCluster = isTls && ports.length > 0 ? [await freePort()] : ports;
  return {
    ports: ofCluster.length === 0 ? undefined : ofCluster,
    async surround(cluster) {
      await cluster.requests.watch();
      const shim = await EtcdShim.open({ cluster, context, templates: addresses.templates });
      const way = isTls ? await openTlsProxy(cluster, ports) : plainly(cluster);
      return {
        ...way,
        complete: (environment) => shim.onPath(withTemplates(environment, addresses)),
        async reach() {
          if (await cluster.requests.hasClients()) return 'reached';
          return shim.started > 0 ? 'own-etcd' : 'unreached';
        },
        async reset() {
          await shim.stopServers();
          await way.reset();
        },
        async close() {
          await shim.close();
          await way.close();
        },
      };
    },
  };
}

function plainly(cluster: Cluster): Surroundings {
  return { variables: {}, reset: () => cluster.reset(), close: () => Promise.resolve() };
}

async function openTlsProxy(cluster: Cluster, numbers: readonly number[]): Promise<Surroundings> {
  const { tls, variables } = certify(cluster.folder);
  const members = await cluster.endpoints();
  const living = (cluster.plan.ports ?? []).map((port) => `http://127.0.0.1:${port}`);
  const witness = await Witness.open({ members: [...members, ...living], clock: systemClock, tls });
  witness.begin({ isNoted: false });
  const ports = await LocalPorts.take(numbers).catch(async (error: unknown) => {
    await witness.close();
    throw error;
  });
  ports.leadTo(witness, living);
  return {
    variables,
    urls: witness.urls.slice(0, members.length),
    async reset() {
      await cluster.reset();
      await witness.ready();
    },
    async close() {
      ports.close();
      await witness.close();
    },
  };
}
