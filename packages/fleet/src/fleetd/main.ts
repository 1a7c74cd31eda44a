// The entry point of fleetd, which handles settings, sockets and signals.
import type { Server } from 'node:http';
import {
  dialMapFrom,
  dialVariable,
  errorMessage,
  homeFrom,
  hostHere,
  joinOwner,
  jsonLogger,
  systemClock,
  trustedCertificates,
  uptimeMs,
} from '@corral/kit';
import { unitsOfThisNode } from '@corral/units';
import { readConfig } from './config.js';
import type { FleetdConfig } from './config.js';
import { Fleetd } from './daemon.js';
import type { FleetdOptions } from './daemon.js';
import { FenceFile } from './fence-file.js';
import { localAddress, readMachineId } from './machine.js';
import { inheritedPlaces, serve } from './sockets.js';

const owner = joinOwner(process.env, () => process.exit(1));
/** The node's own address, if it shares the network with its host and other nodes. */
const home = homeFrom(process.env[dialVariable]);
const dialMap = dialMapFrom(process.env[dialVariable]);
let isVerbose = false;
const logger = jsonLogger({
  clock: systemClock,
  write: (line) => process.stderr.write(line),
  enabled: (level) => isVerbose || level !== 'debug',
});

function fail(error: unknown): never {
  process.stderr.write(`fleetd: ${errorMessage(error)}\n`);
  process.exit(1);
}

function readOrExit(): FleetdConfig {
  try {
    const read = readConfig(process.argv.slice(2), process.env);
    if (read.kind === 'run') return read.config;
    process.stdout.write(read.stdout);
    process.stderr.write(read.stderr);
    process.exit(read.code);
  } catch (error) {
    fail(error);
  }
}

/** Throws FleetError E_FLEETD_CONFIG. */
function optionsFor(config: FleetdConfig): FleetdOptions {
  isVerbose = config.isVerbose;
  for (const notice of config.notices) logger.error(notice);
  const { ca, ...etcd } = config.etcd;
  return {
    config,
    etcd: {
      ...etcd,
      ca: ca === undefined ? trustedCertificates(process.env) : [ca],
      dialMap: (host) => dialMap(hostHere(host, home)),
    },
    machineId: readMachineId(config.machineIdFile),
    publicIp: () => config.publicIp || (home ?? localAddress()),
    units: unitsOfThisNode(process.env),
    fenceMemory: new FenceFile({ path: config.fenceFile, uptimeMs, logger }),
    clock: systemClock,
    logger,
  };
}

function startOrExit(config: FleetdConfig): Fleetd {
  try {
    return new Fleetd(optionsFor(config));
  } catch (error) {
    fail(error);
  }
}

/** The sockets are kept across a reload, because systemd passes its sockets only once. */
async function listen({ listen: places, reportsPort }: FleetdConfig): Promise<readonly Server[]> {
  const own = places.map((place) =>
    'host' in place ? { ...place, host: hostHere(place.host, home) } : place,
  );
  const all = [...inheritedPlaces(process.env, process.pid), ...own];
  const servers = await serve((...asked) => running.answer(...asked), all);
  if (reportsPort === 0) return servers;
  const place = { host: hostHere('::', home), port: reportsPort };
  return [...servers, ...(await serve((...asked) => running.report(...asked), [place]))];
}

const config = readOrExit();
let running = startOrExit(config);
const listening = listen(config).catch(fail);
let reloading = Promise.resolve();
let isStopping = false;

async function stop(): Promise<void> {
  // A second signal exits without waiting for the units.
  if (isStopping) process.exit(1);
  isStopping = true;
  await reloading;
  for (const server of await listening) {
    server.close();
    server.closeAllConnections();
  }
  await running.close();
  process.exit(0);
}

/** Units keep running, and the new daemon adopts them from the old one. */
async function reload(): Promise<void> {
  if (isStopping) return;
  try {
    const read = readConfig(process.argv.slice(2), process.env);
    if (read.kind === 'exit') return;
    const options = optionsFor(read.config);
    await running.abandon();
    running = new Fleetd(options);
    logger.info('reloaded the settings');
  } catch (error) {
    logger.error('cannot reload the settings; keeping the old ones', {
      error: errorMessage(error),
    });
  }
}

process.on('SIGTERM', () => void stop());
process.on('SIGINT', () => void stop());
process.on('SIGHUP', () => {
  reloading = reloading.then(reload);
});
process.on('SIGUSR1', () => {
  process.stdout.write(`${JSON.stringify(running.describe())}\n`);
});
void listening.then(() => owner.ready());
