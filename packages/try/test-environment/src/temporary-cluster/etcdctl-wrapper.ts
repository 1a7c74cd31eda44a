// Installs a wrapper script around etcdctl. The real etcdctl rejects a flag such as `--endpoints`
// if `ETCDCTL_ENDPOINTS` is also set, and the user's scripts do not know that Corral sets it. So
// the wrapper unsets Corral's variable whenever the matching flag is passed. It also picks one
// member for `snapshot save`, which rejects multiple endpoints.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Environment } from '@corral/cluster';
import { findTool, prependToSearchPath, shellQuote } from '@corral/kit';

const conflictingFlags = ['endpoints', 'cacert', 'cert', 'key'];

/**
 * Writes the wrapper to `dir` and returns a PATH that starts with it. Returns no variables if
 * etcdctl is not on PATH.
 */
export function installEtcdctlWrapper(environment: Environment, dir: string): { PATH?: string } {
  const realEtcdctl = findTool('etcdctl', environment, []);
  if (realEtcdctl === undefined) return {};
  const script = join(dir, 'etcdctl');
  if (!existsSync(script)) {
    mkdirSync(dir, { recursive: true });
    writeFileSync(
      script,
      renderWrapper(resolve(realEtcdctl), warnsAboutApiVariable(realEtcdctl, environment)),
      { mode: 0o755 },
    );
  }
  return { PATH: prependToSearchPath([dir], environment['PATH']) };
}

/**
 * Detects etcdctl 3.6 or later, which has only one API and warns about `ETCDCTL_API` on every
 * command. Older versions need the variable.
 */
function warnsAboutApiVariable(realEtcdctl: string, { PATH }: Environment): boolean {
  const options = { env: { PATH, ETCDCTL_API: '3' }, encoding: 'utf8', timeout: 5_000 } as const;
  const { error, stderr } = spawnSync(realEtcdctl, ['version'], options);
  return error === undefined && stderr.includes('unrecognized environment variable');
}

function renderWrapper(realEtcdctl: string, unsetsApi: boolean): string {
  const unsetApiLine = unsetsApi ? 'unset ETCDCTL_API\n' : '';
  const cases = conflictingFlags.map((flag) => {
    const name = `ETCDCTL_${flag.toUpperCase()}`;
    return `  --${flag} | --${flag}=*) [ "$${name}" != "$CORRAL_${name}" ] || unset ${name} ;;\n`;
  });
  const etcdctl = shellQuote(realEtcdctl);
  return `#!/bin/sh\nfor word; do case $word in\n  --) break ;;\n${cases.join('')}esac; done\n${unsetApiLine}${renderMemberSelection(etcdctl)}exec ${etcdctl} "$@"\n`;
}

/**
 * Returns shell code that picks one endpoint for `snapshot save`. It prefers a member that has a
 * quorum, and falls back to one that responds. An authentication error counts as a response.
 */
function renderMemberSelection(etcdctl: string): string {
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
