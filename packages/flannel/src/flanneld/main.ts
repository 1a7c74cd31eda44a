// The entry point of flanneld, which handles settings, signals and readiness notification.
import { EtcdClient, readEndpointList } from '@corral/etcd-client';
import {
  dialMapFrom,
  dialVariable,
  errorMessage,
  joinOwner,
  jsonLogger,
  ownMachineId,
  randomPrng,
  readClientTls,
  systemClock,
} from '@corral/kit';
import { refuseRun, runProgram } from '../backend/run.js';
import { LeaseRegistry } from '../lease-registry.js';
import { cleanMachine, startFlanneld } from './daemon.js';
import { findReach } from './interface.js';
import { runOnChange } from './on-change.js';
import { readSettings } from './settings.js';
import type { FlanneldSettings } from './settings.js';

const owner = joinOwner(process.env, () => process.exit(1));

function fail(error: unknown): never {
  process.stderr.write(`${errorMessage(error)}\n`);
  process.exit(1);
}

function readOrExit(): FlanneldSettings {
  const read = readSettings(process.argv.slice(2), process.env);
  if (read.kind === 'run') return read.settings;
  process.stderr.write(read.stderr);
  process.exit(read.code);
}

function connect(settings: FlanneldSettings): EtcdClient {
  const files = {
    certFile: settings['etcd-certfile'] || undefined,
    keyFile: settings['etcd-keyfile'] || undefined,
    caFile: settings['etcd-cafile'] || undefined,
  };
  return new EtcdClient({
    endpoints: readEndpointList(settings['etcd-endpoints']),
    username: settings['etcd-username'] || undefined,
    password: settings['etcd-password'] || undefined,
    dialMap: dialMapFrom(process.env[dialVariable]),
    ...readClientTls(files, process.env),
  });
}

async function main(): Promise<void> {
  const settings = readOrExit();
  const logger = jsonLogger({
    clock: systemClock,
    write: (line) => process.stderr.write(line),
    enabled: (level) => settings.isVerbose || level !== 'debug',
  });
  for (const text of settings.unheeded) logger.warn(text);
  const reach = findReach({
    iface: settings.iface,
    ifaceRegex: settings['iface-regex'],
    publicIp: settings['public-ip'],
  });
  const registry = new LeaseRegistry({ etcd: connect(settings), prefix: settings['etcd-prefix'] });
  // A process node has no network of its own.
  const run = process.env[dialVariable] === undefined ? runProgram : refuseRun;
  const closing = new AbortController();
  let isLate = false;
  let removal: string | undefined;
  const started = startFlanneld(
    {
      registry,
      reach,
      logger,
      clock: systemClock,
      prng: randomPrng(),
      run,
      nodeId: ownMachineId() || undefined,
      subnetFile: settings['subnet-file'],
      ipMasq: settings.ipMasq,
      forwardRules: settings.forwardRules,
      filterPeriodMs: settings.filterPeriodMs,
      patienceSeconds: settings.patienceSeconds,
      onReady() {
        owner.ready();
        if (isLate) owner.status('');
        isLate = false;
      },
      onLate() {
        isLate = true;
        owner.ready({ keepsStatus: true });
      },
      onChange(text) {
        const command = settings['on-change'];
        if (command !== '') runOnChange(command, text, logger);
      },
      onWait: (reason) => owner.status(reason),
    },
    closing.signal,
  );
  const stop = async (): Promise<void> => {
    logger.info('Exiting...');
    if (!settings.cleansExit && removal !== undefined) {
      // Another flanneld keeps routes that it did not create, even after the node behind them is gone.
      const what =
        'Routes to other nodes are left in place. Remove them before another flanneld takes over';
      logger.info(what, { command: removal });
    }
    if (settings.cleansExit) {
      closing.abort();
      await started.then((flanneld) => flanneld.close()).catch(() => undefined);
      await cleanMachine(run);
    }
    process.exit(0);
  };
  // The handlers run only once, so a second signal terminates the process immediately.
  for (const name of ['SIGTERM', 'SIGINT'] as const) {
    process.once(name, () => void stop().catch(fail));
  }
  try {
    ({ removal } = await started);
  } catch (error) {
    if (!closing.signal.aborted) throw error;
  }
}

main().catch(fail);
