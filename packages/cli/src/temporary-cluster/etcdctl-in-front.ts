// etcd's own etcdctl refuses a flag beside its variable. A script that gives it ETCD_ENDPOINTS by a flag does not know
// that Corral has set the variable, too. So a script in front of it takes back what Corral has set, where a flag says it.
// It also chooses a member for `snapshot save`, which refuses several endpoints.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { findTool, shellQuote } from '@corral/kit';
import type { Environment } from '../context/proxies.js';

const flags = ['endpoints', 'cacert', 'cert', 'key'];

/** A PATH with that script first, in `dir`; nothing where the PATH has no etcdctl. */
export function withEtcdctlInFront(given: Environment, folder: string): { PATH?: string } {
  const real = findTool('etcdctl', given, []);
  if (real === undefined) return {};
  const script = join(folder, 'etcdctl');
  if (!existsSync(script)) {
    mkdirSync(folder, { recursive: true });
    writeFileSync(script, scriptFor(resolve(real), warnsOfApi(real, given)), { mode: 0o755 });
  }
  return { PATH: `${folder}${delimiter}${given['PATH'] ?? ''}` };
}

/** From 3.6 on it has one API, and warns at each command of the variable that older ones need. */
function warnsOfApi(real: string, { PATH }: Environment): boolean {
  const options = { env: { PATH, ETCDCTL_API: '3' }, encoding: 'utf8', timeout: 5_000 } as const;
  const { error, stderr } = spawnSync(real, ['version'], options);
  return error === undefined && stderr.includes('unrecognized environment variable');
}

function scriptFor(real: string, dropsApi: boolean): string {
  const api = dropsApi ? 'unset ETCDCTL_API\n' : '';
  const cases = flags.map((flag) => {
    const name = `ETCDCTL_${flag.toUpperCase()}`;
    return `  --${flag} | --${flag}=*) [ "$${name}" != "$CORRAL_${name}" ] || unset ${name} ;;\n`;
  });
  const etcdctl = shellQuote(real);
  return `#!/bin/sh\nfor word; do case $word in\n  --) break ;;\n${cases.join('')}esac; done\n${api}${memberChoice(etcdctl)}exec ${etcdctl} "$@"\n`;
}

/** Prefers a member with a quorum, then any that responds. A refusal for lack of a password is a response. */
function memberChoice(etcdctl: string): string {
  return `case "$ETCDCTL_ENDPOINTS" in *,*) [ "$ETCDCTL_ENDPOINTS" = "$CORRAL_ETCDCTL_ENDPOINTS" ] &&
  case " $* " in *' snapshot save '*)
    for check in health status; do
      for url in $(echo "$ETCDCTL_ENDPOINTS" | tr , ' '); do
        case $(ETCDCTL_ENDPOINTS=$url ETCDCTL_COMMAND_TIMEOUT=2s ${etcdctl} endpoint $check 2>&1 </dev/null) in
          *'deadline exceeded'* | *'no leader'* | *'timed out'*) ;;
          *) ETCDCTL_ENDPOINTS=$url; break 2 ;;
        esac
      done
    done
  esac
esac
`;
}
