// Runs its arguments as the test command of a search with `--kill program.sh`, and prints which
// fault the first request got.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { systemClock } from '@corral/kit';
import { Witness } from '@corral/witness';

const [member = '', file = '', ...words] = process.argv.slice(2);
const witness = await Witness.open({ members: [member], clock: systemClock });
const failure = { name: 'Put a', count: 1, kind: 'killed-before' } as const;
witness.begin({ failure, clients: { kill: 'program.sh' } });
const env = { PATH: process.env['PATH'], URL: witness.urls[0] };
const [code] = (await once(
  spawn(file, words, { env, detached: true, stdio: 'ignore' }),
  'exit',
)) as unknown[];
console.log(JSON.stringify({ pid: process.pid, code, failure: witness.seen[0]?.failure ?? null }));
await witness.close();
