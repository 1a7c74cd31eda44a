// The entry point of fleetd, which handles settings, sockets and signals.
import type { Server } from 'node:http';
import { setFlagsFromString } from 'node:v8';
import {
  SerialQueue,
  connectToOwner,
  createNodeDialMap,
  dialVariable,
  errorFields,
  errorMessage,
  jsonLogger,
  parseNodeAddress,
  resolveLocalHost,
  stackSuffix,
  streamLogWriter,
  systemClock,
  trustedCertificates,
  uptimeMs,
} from '@corral/kit';
import { localUnitManager } from '@corral/units';
import { readConfig } from './config.js';
import type { FleetdConfig } from './config.js';
import { Fleetd } from './daemon.js';
import type { FleetdOptions } from './daemon.js';
import { FenceFile } from './fence-file.js';
import { localAddress, readMachineId } from './machine.js';
import { inheritedSockets, serve } from './sockets.js';

const owner = connectToOwner(process.env, () => process.exit(1));
/** The node's own address, if it shares the network with its host and other nodes. */
const nodeAddress = parseNodeAddress(process.env[dialVariable]);
const dialMap = createNodeDialMap(process.env);
let isVerbose = false;
const logger = jsonLogger({
  clock: systemClock,
  write: streamLogWriter(process.stderr),
  enabled: (level) => isVerbose || level !== 'debug',
});

function fail(error: unknown): never {
  process.stderr.write(`fleetd: ${errorMessage(error)}${stackSuffix(error)}\n`);
  process.exit(1);
}

function readConfigOrExit(): FleetdConfig {
  try {
    const result = readConfig(process.argv.slice(2), process.env);
    if (result.kind === 'run') return result.config;
    process.stdout.write(result.stdout);
    process.stderr.write(result.stderr);
    process.exit(result.code);
  } catch (error) {
    fail(error);
  }
}

/** Throws FleetError E_FLEETD_CONFIG. */
function buildOptions(config: FleetdConfig): FleetdOptions {
  isVerbose = config.isVerbose;
  for (const notice of config.notices) logger.error(notice);
  const { ca, ...etcd } = config.etcd;
  return {
    config,
    etcd: {
      ...etcd,
      ca: ca === undefined ? trustedCertificates(process.env) : [ca],
      dialMap: (host) => dialMap(resolveLocalHost(host, nodeAddress)),
    },
    machineId: readMachineId(config.machineIdFile),
    publicIp: () => config.publicIp || (nodeAddress ?? localAddress()),
    units: localUnitManager(process.env),
    fenceMemory: new FenceFile({ path: config.fenceFile, uptimeMs, logger }),
    clock: systemClock,
    logger,
    onProblem: (text) => owner.status(text),
  };
}

function startOrExit(config: FleetdConfig): Fleetd {
  try {
    return new Fleetd(buildOptions(config));
  } catch (error) {
    fail(error);
  }
}

/**
 * Opens the API and report sockets. They stay open across a reload, because systemd passes its
 * sockets only once.
 */
async function listen({
  listen: addresses,
  reportsPort,
}: FleetdConfig): Promise<readonly Server[]> {
  const configured = addresses.map((address) =>
    'host' in address ? { ...address, host: resolveLocalHost(address.host, nodeAddress) } : address,
  );
  const allAddresses = [...inheritedSockets(process.env, process.pid), ...configured];
  const servers = await serve((...args) => daemon.answer(...args), allAddresses);
  if (reportsPort === 0) return servers;
  const address = { host: resolveLocalHost('::', nodeAddress), port: reportsPort };
  return [...servers, ...(await serve((...args) => daemon.report(...args), [address]))];
}

const config = readConfigOrExit();
let daemon = startOrExit(config);
const listening = listen(config).catch(fail);
// fleetd mostly waits, so V8's optimizer costs more CPU than it saves. An earlier change of
// the flags would invalidate the cached code that the start needs.
void listening.then(() => setFlagsFromString('--no-opt'));
const reloads = new SerialQueue();
let isStopping = false;

async function stop(): Promise<void> {
  // A second signal exits without waiting for the units.
  if (isStopping) process.exit(1);
  isStopping = true;
  await reloads.idle();
  for (const server of await listening) {
    server.close();
    server.closeAllConnections();
  }
  await daemon.close();
  process.exit(0);
}

/** Rereads the settings and replaces the daemon. Units keep running, and the new daemon adopts them. */
async function reload(): Promise<void> {
  if (isStopping) return;
  try {
    const result = readConfig(process.argv.slice(2), process.env);
    if (result.kind === 'exit') return;
    const options = buildOptions(result.config);
    await daemon.abandon();
    owner.status('');
    daemon = new Fleetd(options, daemon);
    logger.info('reloaded the settings');
  } catch (error) {
    logger.error('cannot reload the settings; keeping the old ones', {
      ...errorFields(error),
    });
  }
}

process.on('SIGTERM', () => void stop());
process.on('SIGINT', () => void stop());
process.on('SIGHUP', () => void reloads.run(reload));
const writeState = streamLogWriter(process.stdout);
process.on('SIGUSR1', () => writeState(`${JSON.stringify(daemon.describe())}\n`));
void listening.then(() => owner.ready());
