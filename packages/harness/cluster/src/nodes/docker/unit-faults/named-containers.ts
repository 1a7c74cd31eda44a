// Finds the containers that a unit's `ExecStart` creates with `docker run --name`. Does no I/O.
import { findDockerHost, findDockerStarts } from './docker-command.js';
import type { DockerStart } from './docker-command.js';
import { printUnitRecords, readUnitRecord } from './inventory.js';

/** Takes the names of services. */
export const startCommandsScript = `systemctl show --property=Id,Environment,ExecStart -- "$@" || exit
echo
${printUnitRecords('ListUnitsByNames as $# "$@"', ['ExecStart'])}`;

/** Takes the names of containers, which need not exist. */
export const inspectScript = `docker container inspect --format '{{.Id}} {{.Name}} {{.Config.Image}}' -- "$@"
exit 0`;

/** Parses the output of `startCommandsScript`. */
export function parseNamedRuns(output: string): readonly DockerStart[] {
  return output
    .split('\n\n')
    .map((block) => readUnitRecord(output, block))
    .flatMap(({ commands, environment }) =>
      commands.flatMap((argv) => findDockerStarts(argv, findDockerHost(environment))),
    )
    .filter(({ command }) => command === 'run');
}

/** Parses the output of `inspectScript`, in which Docker may have taken a name for the start of an ID. */
export function selectContainerIds(
  output: string,
  runs: readonly DockerStart[],
): readonly string[] {
  return [...output.matchAll(/^(\w+) \/(\S+) (.*)$/gm)]
    .filter(([, , name = '', image = '']) =>
      runs.some(
        ({ names, imagePrefix = '' }) => names.includes(name) && image.startsWith(imagePrefix),
      ),
    )
    .map(([, id = '']) => id);
}
