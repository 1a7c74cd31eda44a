// The `--proxy*` flags. Every etcd2 loads this file, so it imports nothing of the proxy itself.
import type { Flag, Settings } from '@corral/server-kit';

function milliseconds(name: string, fallback: string, help: string): Flag {
  return { name, kind: 'number', fallback, help: `milliseconds ${help}`, group: 'proxy' };
}

export const proxyFlags: readonly Flag[] = [
  {
    name: 'proxy',
    kind: 'choice',
    fallback: 'off',
    help: 'off, readonly or on',
    choices: ['off', 'readonly', 'on'],
    group: 'proxy',
  },
  milliseconds('proxy-failure-wait', '5000', 'a failed endpoint is left out'),
  milliseconds('proxy-refresh-interval', '30000', 'between refreshes of the endpoints'),
  milliseconds('proxy-dial-timeout', '1000', 'to connect (0 = none)'),
  milliseconds('proxy-write-timeout', '5000', 'to write (0 = none)'),
  milliseconds('proxy-read-timeout', '0', 'to read (0 = none; ends watches)'),
];

export type ProxySettings = ReturnType<typeof readProxy>;

export function readProxy({ text, number }: Settings) {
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
