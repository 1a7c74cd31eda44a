// Writes the shims, which are scripts that a wrapper such as `make test` finds on PATH in place of the test
// runners. If a call may run tests, the shim asks Corral what to do. It passes any other call to the real
// program, without starting another process.
import { mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { findTool, shellQuote, listDirOrEmpty } from '@corral/kit';
import { readPlugin } from '../runners/plugins.js';
import type { RunnerContext } from '../runners/runner.js';

type ShimOptions = Pick<RunnerContext, 'env'> & {
  readonly port: number;
  readonly secret: string;
};

/** The names of the programs that get a shim, each with a shell pattern for the arguments that may run tests. */
const programs: readonly (readonly [name: RegExp, args: string])[] = [
  [/^go(1\.[\w.]+|tip)?$/, `*' test '* | *ginkgo* | *gotestsum*`],
  [/^((python|pypy)(3(\.\d+t?)?)?|uv|poetry|pipenv|pdm)$/, '*py*test* | *unittest*'],
  [/^(node(js|\d+)?|tsx)$/, '*--test* | *mocha* | *jest* | *vitest*'],
  [/^(cargo|mvn|npm)$/, `*' t'* | *' run'* | *' exec '* | *' x '*`],
  [/^(ginkgo|gotestsum|py\.?test(-3(\.\d+)?)?|npx|yarn|pnpm|_?mocha|jest|vitest)$/, '*'],
];

/** Writes the shims below `dir`, and returns the directory to add to PATH. */
export function writeShims(dir: string, { env, port, secret }: ShimOptions): string {
  const [binDir, client] = [join(dir, 'bin'), join(dir, 'shim-client.cjs')];
  mkdirSync(binDir, { recursive: true });
  writeFileSync(client, readPlugin('javascript/shim-client.cjs'));
  writeFileSync(join(dir, 'server.json'), JSON.stringify({ port, secret }), { mode: 0o600 });
  // Write shims only for installed programs. A wrapper may choose its runner with `command -v`, and a shim would
  // make a missing runner look installed.
  for (const name of new Set((env['PATH'] ?? '').split(delimiter).flatMap(listDirOrEmpty))) {
    const [, args] = programs.find(([pattern]) => pattern.test(name)) ?? [];
    if (args === undefined || findTool(name, env, []) === undefined) continue;
    writeFileSync(join(binDir, name), renderShim(name, args, binDir, client), { mode: 0o700 });
  }
  return binDir;
}

/**
 * Returns the shell script of one shim. The script first removes its own directory from PATH. Otherwise a
 * version manager such as pyenv, which also looks for the next program on PATH, would call the shim again.
 * `client` is the Node script that contacts Corral. It gets the shim's stdout as file descriptor 3.
 */
function renderShim(name: string, argsPattern: string, binDir: string, client: string): string {
  const entry = shellQuote(`:${binDir}:`);
  const node = [process.execPath, client].map(shellQuote).join(' ');
  return `#!/bin/sh
corral_entry=${entry}
PATH=:$PATH:
while [ "\${PATH#*"$corral_entry"}" != "$PATH" ]; do
  PATH=\${PATH%%"$corral_entry"*}:\${PATH#*"$corral_entry"}
done
PATH=\${PATH#:}
PATH=\${PATH%:}
case " $* " in ${argsPattern})
  trap '' TERM
  { corral_code=$(set -- "$NODE_OPTIONS" "$NODE_V8_COVERAGE" ${name} "$@"; unset NODE_OPTIONS NODE_V8_COVERAGE; exec ${node} "$@"); } 3>&1 || exit
  [ -z "$corral_code" ] || exit "$corral_code"
  trap - TERM
esac
exec ${name} "$@"
`;
}
