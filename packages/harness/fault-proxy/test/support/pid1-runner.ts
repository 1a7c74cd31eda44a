// Runs its arguments as a test command under a `killed-before` fault with `--kill program.sh`, and
// prints which fault the first request got.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { systemClock } from '@corral/kit';
import { FaultProxy } from '@corral/fault-proxy';

const [member = '', file = '', ...args] = process.argv.slice(2);
const proxy = await FaultProxy.open({ members: [member], clock: systemClock });
const fault = { name: 'Put a', count: 1, kind: 'killed-before' } as const;
proxy.begin({ failure: fault, clients: { kill: 'program.sh' } });
const env = { PATH: process.env['PATH'], URL: proxy.urls[0] };
const [code] = (await once(
  spawn(file, args, { env, detached: true, stdio: 'ignore' }),
  'exit',
)) as unknown[];
console.log(JSON.stringify({ pid: process.pid, code, failure: proxy.seen[0]?.failure ?? null }));
await proxy.close();
