// The discovery-service process.
import {
  connectToOwner,
  errorMessage,
  jsonLogger,
  randomPrng,
  stackSuffix,
  streamLogWriter,
  systemClock,
  trustedCertificates,
} from '@corral/kit';
import { readServiceConfig, helpText } from './config.js';
import type { ServiceConfig } from './config.js';
import { startDiscoveryService } from './server.js';

const owner = connectToOwner(process.env, () => process.exit(1));
const logger = jsonLogger({
  clock: systemClock,
  write: streamLogWriter(process.stderr),
});

function fail(error: unknown, code: number): never {
  process.stderr.write(`discovery-service: ${errorMessage(error)}${stackSuffix(error)}\n`);
  process.exit(code);
}

function readConfig(): ServiceConfig {
  try {
    const config = readServiceConfig(process.argv.slice(2), process.env);
    if (config !== undefined) return config;
  } catch (error) {
    fail(error, 2);
  }
  process.stdout.write(helpText);
  process.exit(0);
}

startDiscoveryService({
  ...readConfig(),
  ca: () => trustedCertificates(process.env),
  clock: systemClock,
  prng: randomPrng(),
  logger,
  pid: process.pid,
  onFatal: (error) => fail(error, 1),
}).then(
  (service) => {
    const stop = (): void => {
      void service.close().then(() => process.exit(0));
    };
    process.once('SIGTERM', stop);
    process.once('SIGINT', stop);
    owner.ready();
  },
  (error: unknown) => fail(error, 1),
);
