// The `npx nx trial-kubernetes` command.
import { parseArgs } from 'node:util';
import { ClusterError, parseArgsErrorMessage, errorMessage } from '@corral/kit';
import { findNewestEtcd } from '@corral/kit/testing';
import { parseChoice, parsePositive } from '../../support/parse-options.js';
import { outageKinds } from './outage.js';
import { findBinaries } from '@corral/kubernetes';
import { runTrial } from './trial.js';

const usage = `npx nx trial-kubernetes -- [options]

Runs the Kubernetes control plane on a cluster while its leader is killed, paused and partitioned.

  --store NAME    corral, or etcd (the newest one on PATH); default corral
  --objects N     creates N objects (2000)
`;

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      store: { type: 'string', default: 'corral' },
      objects: { type: 'string', default: '2000' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) {
    process.stdout.write(usage);
    return;
  }
  const store = parseChoice('--store', values.store, ['corral', 'etcd'] as const);
  const objectCount = parsePositive('--objects', values.objects);
  const binaries = findBinaries(process.env, { hasControllers: true });
  if (store === 'etcd') process.env['PATH'] = findNewestEtcd(process.env['PATH']).path;
  const abortController = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    // Handle only the first signal. A second one of the same kind kills the process without cleanup.
    process.once(signal, () => abortController.abort(new Error('interrupted')));
  }
  const log = (line: string): void => console.log(line);
  const { signal } = abortController;
  const hasFailed = await runTrial({
    binaries,
    store,
    outages: outageKinds,
    objectCount,
    log,
    signal,
  }).then(
    () => false,
    (error: unknown) => {
      process.stderr.write(`the trial failed: ${errorMessage(error)}\n`);
      return true;
    },
  );
  // Exit explicitly, because pending requests to a stopped server could keep the process alive.
  process.exit(signal.aborted ? 130 : hasFailed ? 1 : 0);
}

try {
  await main();
} catch (error) {
  const [remedy = 'See npx nx trial-kubernetes -- --help'] =
    error instanceof ClusterError ? error.remedies : [];
  process.stderr.write(`${parseArgsErrorMessage(error)}\n${remedy}\n`);
  process.exitCode = 2;
}
