// The entry point of flanneld, which handles settings, signals and readiness notification.
import { EtcdClient, parseEndpointList } from '@corral/etcd-client';
import {
  connectToOwner,
  dialVariable,
  errorMessage,
  jsonLogger,
  localMachineId,
  randomPrng,
  readLazyClientTls,
  redirectEndpoints,
  stackSuffix,
  streamLogWriter,
  systemClock,
} from '@corral/kit';
import type { Logger } from '@corral/kit';
import { rejectingRunner, runProgram } from '../backend/run-program.js';
import { LeaseRegistry } from '../lease-registry.js';
import { resetHostNetwork, startFlanneld } from './daemon.js';
import { findExternalInterface } from './interface.js';
import { runOnChange } from './on-change.js';
import { readSettings } from './settings.js';
import type { FlanneldSettings } from './settings.js';

const supervisor = connectToOwner(process.env, () => process.exit(1));

function fail(error: unknown): never {
  process.stderr.write(`${errorMessage(error)}${stackSuffix(error)}\n`);
  process.exit(1);
}

function readSettingsOrExit(): FlanneldSettings {
  const result = readSettings(process.argv.slice(2), process.env);
  if (result.kind === 'run') return result.settings;
  process.stderr.write(result.stderr);
  process.exit(result.code);
}

function connect(settings: FlanneldSettings, logger: Logger): EtcdClient {
  const { endpoints, dialMap, ignoresTlsFiles } = redirectEndpoints(
    parseEndpointList(settings['etcd-endpoints']),
    process.env,
    (text) => logger.warn(text),
  );
  const files = {
    certFile: settings['etcd-certfile'] || undefined,
    keyFile: settings['etcd-keyfile'] || undefined,
    caFile: settings['etcd-cafile'] || undefined,
  };
  return new EtcdClient({
    endpoints,
    username: settings['etcd-username'] || undefined,
    password: settings['etcd-password'] || undefined,
    dialMap,
    ...(ignoresTlsFiles ? {} : readLazyClientTls(files, process.env)),
  });
}

async function main(): Promise<void> {
  const settings = readSettingsOrExit();
  const logger = jsonLogger({
    clock: systemClock,
    write: streamLogWriter(process.stderr),
    enabled: (level) => settings.isVerbose || level !== 'debug',
  });
  for (const text of settings.ignoredVariableWarnings) logger.warn(text);
  const external = findExternalInterface({
    iface: settings.iface,
    ifaceRegex: settings['iface-regex'],
    publicIp: settings['public-ip'],
  });
  const registry = new LeaseRegistry({
    etcd: connect(settings, logger),
    prefix: settings['etcd-prefix'],
  });
  // Refuse to run network commands on a node that runs as a local process, because it shares the host's
  // network. `dialVariable` is set for such nodes.
  const run = process.env[dialVariable] === undefined ? runProgram : rejectingRunner;
  const closeController = new AbortController();
  let hasTimedOut = false;
  let cleanupCommand: string | undefined;
  const started = startFlanneld(
    {
      registry,
      external,
      logger,
      clock: systemClock,
      prng: randomPrng(),
      run,
      nodeId: localMachineId() || undefined,
      subnetFile: settings['subnet-file'],
      ipMasq: settings['ip-masq'],
      forwardRules: settings['iptables-forward-rules'],
      filterPeriodMs: settings.filterPeriodMs,
      configTimeoutSeconds: settings.configTimeoutSeconds,
      onReady() {
        supervisor.ready();
        if (hasTimedOut) supervisor.status('');
        hasTimedOut = false;
      },
      onConfigTimeout() {
        hasTimedOut = true;
        supervisor.ready({ keepsStatus: true });
      },
      onChange(text) {
        const command = settings['on-change'];
        if (command !== '') runOnChange(command, text, logger);
      },
      onWait: (reason) => supervisor.status(reason),
      onProblem: (text) => supervisor.status(text),
    },
    closeController.signal,
  );
  const stop = async (): Promise<void> => {
    logger.info('Exiting...');
    if (!settings['clean-exit'] && cleanupCommand !== undefined) {
      // Tell the user how to clean up. Other flanneld implementations never remove routes that they
      // did not create, even after the target node is gone.
      const message =
        'Routes to other nodes are left in place. Remove them before another flanneld takes over';
      logger.info(message, { command: cleanupCommand });
    }
    if (settings['clean-exit']) {
      closeController.abort();
      await started.then((flanneld) => flanneld.close()).catch(() => undefined);
      await resetHostNetwork(run);
    }
    process.exit(0);
  };
  // The handlers run only once, so a second signal terminates the process immediately.
  for (const name of ['SIGTERM', 'SIGINT'] as const) {
    process.once(name, () => void stop().catch(fail));
  }
  try {
    ({ cleanupCommand } = await started);
  } catch (error) {
    if (!closeController.signal.aborted) throw error;
  }
}

main().catch(fail);
