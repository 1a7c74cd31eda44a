// Sets up `corral run` for etcd clients: local ports, the `etcd` shim and an optional TLS proxy.
import { requireLocalPorts } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import { FaultProxy, findFreePort } from '@corral/fault-proxy';
import type { ProxyTlsOptions } from '@corral/fault-proxy';
import type { Context } from '../../context/context.js';
import type { BootFlags } from '../../temporary-cluster/boot.js';
import type { RunSetup } from '../../temporary-cluster/protocol.js';
import type { RunHarness } from '../../temporary-cluster/run-harness.js';
import { chooseAddresses, withTemplates } from './addresses.js';
import { requireSafeHost } from './host-etcd.js';
import { LocalPorts } from './local-ports.js';
import { EtcdShim } from './shim/shim.js';
import { readUserCertificate } from './user-certificate.js';
import { provideCertificates } from './tls.js';

/** Validates the addresses before the cluster boots. Throws UsageError, or ClusterError E_PORT_TAKEN. */
export async function prepareRun(flags: BootFlags, context: Context): Promise<RunSetup> {
  const userCertificate = readUserCertificate(flags, context.folder);
  const addresses = await chooseAddresses(flags);
  const { ports } = addresses;
  await requireLocalPorts(ports);
  await requireSafeHost(flags);
  const isTls = flags.tls === true;
  // With TLS, this process listens on the user's ports and forwards to a plaintext port of the cluster.
  const clusterPorts = isTls && ports.length > 0 ? [await findFreePort()] : ports;
  return {
    ports: clusterPorts.length === 0 ? undefined : clusterPorts,
    async createHarness(cluster) {
      await cluster.requests.watch();
      const shim = await EtcdShim.open({ cluster, context, templates: addresses.templates });
      const transport = isTls
        ? await openTlsProxy(cluster, ports, userCertificate)
        : createDirectHarness(cluster);
      return {
        ...transport,
        finalize: (environment) => shim.addToPath(withTemplates(environment, addresses)),
        checkHost: () => requireSafeHost(flags),
        async checkUsage() {
          if (await cluster.requests.hasClients()) return 'reached';
          return shim.startedCount > 0 ? 'own-etcd' : 'unreached';
        },
        async reset() {
          await shim.stopServers();
          await transport.reset();
        },
        async close() {
          await shim.close();
          await transport.close();
        },
      };
    },
  };
}

function createDirectHarness(cluster: Cluster): RunHarness {
  return { variables: {}, reset: () => cluster.reset(), close: () => Promise.resolve() };
}

async function openTlsProxy(
  cluster: Cluster,
  portNumbers: readonly number[],
  userCertificate: ProxyTlsOptions | undefined,
): Promise<RunHarness> {
  const { tls, variables } = provideCertificates(cluster.folder, userCertificate);
  const members = await cluster.endpoints();
  const forwardingUrls = (cluster.plan.ports ?? []).map((port) => `http://127.0.0.1:${port}`);
  const faultProxy = await FaultProxy.open({
    members: [...members, ...forwardingUrls],
    clock: systemClock,
    tls,
  });
  faultProxy.begin({ isNoted: false });
  const ports = await LocalPorts.bind(portNumbers).catch(async (error: unknown) => {
    await faultProxy.close();
    throw error;
  });
  ports.forwardTo(faultProxy, forwardingUrls);
  return {
    variables,
    urls: faultProxy.urls.slice(0, members.length),
    async reset() {
      await cluster.reset();
      await faultProxy.ready();
    },
    async close() {
      ports.close();
      await faultProxy.close();
    },
  };
}
