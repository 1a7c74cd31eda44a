// The `--proxy*` flags. Every etcd2 process loads this file, so it imports none of the proxy's code.
import type { Flag, FlagReader } from '@corral/server-kit';

function millisecondsFlag(name: string, fallback: string, help: string): Flag {
  return { name, kind: 'number', fallback, help, group: 'proxy' };
}

export const proxyFlags: readonly Flag[] = [
  {
    name: 'proxy',
    kind: 'choice',
    fallback: 'off',
    help: 'proxy mode: off, readonly or on',
    choices: ['off', 'readonly', 'on'],
    group: 'proxy',
  },
  millisecondsFlag(
    'proxy-failure-wait',
    '5000',
    'milliseconds for which a failed endpoint is skipped',
  ),
  millisecondsFlag(
    'proxy-refresh-interval',
    '30000',
    'milliseconds between refreshes of the endpoint list',
  ),
  millisecondsFlag('proxy-dial-timeout', '1000', 'dial timeout in milliseconds (0 = none)'),
  millisecondsFlag('proxy-write-timeout', '5000', 'write timeout in milliseconds (0 = none)'),
  millisecondsFlag(
    'proxy-read-timeout',
    '0',
    'read timeout in milliseconds (0 = none); it also closes watches',
  ),
];

export type ProxySettings = ReturnType<typeof readProxySettings>;

export function readProxySettings({ text, number }: FlagReader) {
  const mode = text('proxy');
  return {
    proxy: mode === 'on' || mode === 'readonly' ? mode : 'off',
    proxyFailureWaitMs: number('proxy-failure-wait'),
    proxyRefreshIntervalMs: number('proxy-refresh-interval'),
    proxyDialTimeoutMs: number('proxy-dial-timeout'),
    proxyWriteTimeoutMs: number('proxy-write-timeout'),
    proxyReadTimeoutMs: number('proxy-read-timeout'),
  } as const;
}
