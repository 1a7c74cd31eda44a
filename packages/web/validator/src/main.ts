// The entry point of the validator process, which runs as PID 1 of a container.
import { errorMessage, hasErrorCode, stackSuffix } from '@corral/kit';
import { helpText, readConfig } from './config.js';
import { startValidator } from './server.js';

async function main(): Promise<void> {
  const config = readConfig(process.argv.slice(2));
  if (config === undefined) {
    process.stdout.write(helpText);
    return;
  }
  const validator = await startValidator(config);
  process.stderr.write(`cloud-config-validator listening on ${validator.url}\n`);
  // PID 1 ignores signals that it has no handler for, so install handlers to shut down gracefully.
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.once(signal, () => void validator.close());
  }
}

main().catch((error: unknown) => {
  process.stderr.write(`cloud-config-validator: ${errorMessage(error)}${stackSuffix(error)}\n`);
  process.exitCode = hasErrorCode(error, 'E_USAGE') ? 2 : 1;
});
