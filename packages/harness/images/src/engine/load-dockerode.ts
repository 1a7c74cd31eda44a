// Loads dockerode with its SSH and BuildKit gRPC modules stubbed out. Corral uses neither, and
// loading them takes two thirds of the time before the first request can be sent.
import { Module, createRequire } from 'node:module';
import type Docker from 'dockerode';

const unusedModules = ['docker-modem/lib/ssh.js', 'dockerode/lib/session.js'];

export function loadDockerode(): typeof Docker {
  const localRequire = createRequire(import.meta.url);
  const dockerodeRequire = createRequire(localRequire.resolve('dockerode'));
  for (const name of unusedModules) {
    const path = dockerodeRequire.resolve(name);
    const stub = new Module(path);
    stub.loaded = true;
    localRequire.cache[path] ??= stub;
  }
  return localRequire('dockerode') as typeof Docker;
}
