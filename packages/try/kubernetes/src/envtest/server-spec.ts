// Decides from an API server's command line whether a pooled server can be used instead, and which
// command lines can share one.
import { dirname, resolve } from 'node:path';
import type { ServerSpec } from '../pool/pooled-server.js';
import { readFlagFile } from './flag-files.js';
import { parseFlags, getFlagValue } from './flags.js';
import type { Flag } from './flags.js';
import type { ShimRequest } from './messages.js';

/**
 * Flags that rule out a pooled server. With them, the API server writes files that the test reads,
 * depends on the test's own servers or files, or stores its data differently.
 */
const unpoolableFlagPatterns = [
  /^(audit|requestheader|proxy-client|encryption|oidc|peer|tracing|egress)-/,
  /^etcd-(cafile|certfile|keyfile|servers-overrides)$/,
  /-webhook-|(?<!^runtime)-config(-file)?$/,
  /^(log-file|log-dir|debug-socket-path|service-account-signing-endpoint|tls-sni-cert-key)$/,
];
/** Flags that Corral replaces, because it provides the proxy port and the store. */
const replacedFlagPattern =
  /^(secure-port|bind-address|cert-dir|tls-(cert|private-key)-file|etcd-(servers|prefix)|storage-media-type)$/;
const inputFileFlagPattern =
  /-file$|-manifest$|^kubelet-(certificate-authority|client-(certificate|key))$/;

/**
 * Describes the pooled server that could replace the requested API server. Returns undefined if the request
 * cannot use a pooled server.
 */
export function toServerSpec(
  { words: args, cwd, variables }: ShimRequest,
  binary: string,
): ServerSpec | undefined {
  const allFlags = parseFlags(args);
  if (allFlags === undefined || allFlags.some(rulesOutReuse)) return undefined;
  const certDir = resolve(cwd, getFlagValue(args, 'cert-dir') ?? '/var/run/kubernetes');
  const port = getFlagValue(args, 'secure-port');
  const isPerRun = ({ name, value = '' }: Flag): boolean =>
    name === 'client-ca-file' ||
    (name === 'service-account-issuer' && value.endsWith(`:${port}/`)) ||
    (/^service-account-.*-file$/.test(name) && dirname(resolve(cwd, value)) === certDir);
  try {
    const flags = allFlags
      .filter(({ name }) => !replacedFlagPattern.test(name))
      .toSorted((a, b) => a.name.localeCompare(b.name))
      .map(({ name, value }) => {
        const isFile = inputFileFlagPattern.test(name) && value !== undefined && value !== '';
        return {
          name,
          value,
          content: isFile ? readFlagFile(name, resolve(cwd, value)) : undefined,
        };
      });
    const comparableFlags = flags.map((flag) =>
      isPerRun(flag) ? [flag.name] : [flag.name, flag.content?.toString('base64') ?? flag.value],
    );
    return {
      key: JSON.stringify([binary, comparableFlags, Object.entries(variables).sort()]),
      binary,
      flags,
      variables,
    };
  } catch {
    // Do not use the pool if a flag's file is unreadable. A new server is started instead, and reports the error.
    return undefined;
  }
}

function rulesOutReuse({ name, value }: Flag): boolean {
  if (name === 'insecure-port') return value !== '0';
  if (name === 'storage-media-type') return value !== 'application/json';
  return unpoolableFlagPatterns.some((pattern) => pattern.test(name));
}
