// Loads dockerode with its SSH and BuildKit gRPC modules stubbed out. Corral uses neither, and
// loading them takes two thirds of the time before the first request can be sent.
import { Module, createRequire } from 'node:module';
import type Docker from 'dockerode';

const unused = ['docker-modem/lib/ssh.js', 'dockerode/lib/session.js'];

export function loadClient(): typeof Docker {
  const ours = createRequire(import.meta.url);
  const theirs = createRequire(ours.resolve('dockerode'));
  for (const name of unused) {
    const path = theirs.resolve(name);
    const empty = new Module(path);
    empty.loaded = true;
    ours.cache[path] ??= empty;
  }
  return ours('dockerode') as typeof Docker;
}
