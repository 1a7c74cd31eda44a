// Lists every command that Corral's errors, hints and results may suggest. A remedy (a suggested
// fix) is a string that matches one of these templates, and the compiler rejects any other string.
// The tests either run each command or explain why they do not.

/**
 * Command templates. `*` stands for any text, and `%` for the option that names a cluster
 * (`NameFlag`). An explanation of a command goes in a trailing shell comment.
 */
export type CommandTemplate =
  // clusters
  | `corral ${'ls' | 'gc' | 'open' | 'version' | 'help *' | 'start *' | 'upgrade*'}`
  | `corral up ${'*' | '--runtime process' | `OTHER-NAME --runtime ${'docker' | 'process'}`}`
  | `${'CORRAL_HOME=ELSEWHERE' | 'PATH=/PATH/TO/ETCD:$PATH'} corral up*`
  | 'CORRAL_HOME=* corral stop *'
  | 'corral stop* && corral start*'
  | `corral stop * && corral up *${'' | ' --enable-v3' | ' --failover *' | ' --set *'}`
  | 'corral stop && corral up --enable-v3'
  | 'corral reset%'
  | `corral ${'run' | 'try'} *`
  | `corral down${' *' | ' * --if-exists' | '; corral gc'}`
  // nodes
  | `corral node ${'add*' | 'inspect *' | 'ls%' | 'restart *' | 'rm *' | 'start *' | 'stop *'}`
  | 'for i in $(seq *); do * || break; done'
  | 'for node in *; do corral exec $node% -- systemctl start fleet.service; done'
  | 'corral exec *% -- systemctl restart *'
  | `corral exec NODE -- ${'chmod +x FILE' | 'env' | 'ls -l FILE'}`
  | 'corral exec * -- sh -c *'
  | `corral ${'shell *' | 'logs *' | 'logs* --unit *'}`
  | `corral status${'%' | ' --watch%' | ' -o wide%'}`
  | `corral wait --for ${'leader%' | 'ready%'}`
  // stores and their clients
  | `corral etcdctl% ${'member *' | 'put hello world' | 'set /hello world'}`
  | `ETCDCTL_API=${'3 corral etcdctl% *' | '2 corral etcdctl% *'}`
  | `ETCDCTL_API=${'2 etcdctl rm --recursive *' | '3 etcdctl del --prefix *'}`
  | `eval "$(corral env${' --unset)"' | '%)" && docker ps' | '%)"'}`
  // faults and checks
  | `corral check run --${'endpoints' | 'workload'} *`
  | `corral fault ${'--help' | 'heal *' | 'heal --all%' | 'kill leader%' | 'ls%' | 'pause * --for 5s%'}`
  | `corral fault ${'partition * / *' | 'partition * / * --for 2s%' | 'slow *:* --rate 64kbit%'}`
  // cloud-configs, code and images
  | `corral cloud-config ${'check *' | 'serve'}`
  | `corral dev ${'*' | '--reset' | 'COMPONENT --from DIR'}`
  | `corral image ${'build*' | 'load FILE.tar' | 'ls' | 'rm --all'}`
  // other programs
  | `cd * && npm ${'ci*' | 'run package'}`
  | `npm ${'ci*' | 'run package*'}`
  | `docker ${'info' | 'logs *' | 'network ls' | 'system df' | 'version'}`
  | `docker ${'ps -a --filter label=*=*' | 'save -o FILE.tar corral/node:latest'}`
  | 'export DOCKER_HOST=unix:///var/run/docker.sock'
  | 'unset DOCKER_HOST'
  | 'sudo apt-get install *'
  | `sudo ${'corral image build' | 'sysctl -w *=*' | 'usermod -aG docker *'}`
  | 'chmod +x *'
  | 'cp -r* .'
  | 'df -h*'
  | "perl -pi -e 's/\\r$//' *"
  | 'ss -ltn*';

/** The option that selects a cluster. Empty for the default cluster. */
export type NameFlag = '' | ` -n ${string}`;

/** Expands a template, allowing any text in place of each `*`. A final `*` after a space may be omitted. */
type ExpandTemplate<Line extends string> = Line extends `${infer Start}%${infer Rest}`
  ? `${ExpandTemplate<Start>}${NameFlag}${ExpandTemplate<Rest>}`
  : Line extends `${infer Start}*${infer Rest}`
    ? | `${Start}${string}${ExpandTemplate<Rest>}`
      | (Line extends `${infer Short} *` ? ExpandTemplate<Short> : never)
    : Line;

/** A remedy in prose, for problems that no command fixes. */
type ProseRemedy =
  | `${'add' | 'ask' | 'check' | 'choose' | 'compare' | 'correct' | 'free' | 'give' | 'heal'} ${string}`
  | `${'install' | 'keep' | 'leave' | 'make' | 'name' | 'put' | 'read' | 'report' | 'run'} ${string}`
  | `${'set' | 'start' | 'stop' | 'upgrade' | 'use' | 'work' | 'write'} ${string}`
  | `${'change' | 'create' | 'delete' | 'fix' | 'increase' | 'omit' | 'pass' | 'remove'} ${string}`
  | `${'rename' | 'replace' | 'restart' | 'retry' | 'specify' | 'wait'} ${string}`
  | `${'dev --watch' | 'etcd2' | 'for a lossy link,' | 'reads' | 'the command' | '$private_ipv4'} ${string}`
  | `${'omit' | 'pass' | 'remove' | 'wait'} ${string}`
  | `unset DOCKER_HOST if ${string}`
  | `--${string}`;

export type Remedy =
  | ExpandTemplate<CommandTemplate>
  | `${ExpandTemplate<CommandTemplate>}  # ${string}`
  | ProseRemedy;

/** A sentence that ends with a remedy, such as `to start over: corral up`. */
export type Hint = `${string}${':' | ';'} ${ExpandTemplate<CommandTemplate>}${'' | '\n'}`;

/**
 * Casts text to a `Remedy` without checking it. Used to suggest a corrected version of a command
 * that the user typed.
 */
export function uncheckedRemedy(text: string): Remedy {
  return text as Remedy;
}

export function joinRemedies(remedies: readonly Remedy[]): Remedy {
  return uncheckedRemedy(remedies.join(' && '));
}
