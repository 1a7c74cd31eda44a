// The table of all commands that errors, hints and results recommend. A remedy is a plain string that fits one of
// them: the compiler refuses any other line, and the tests try each, or say why they do not.

/**
 * A star stands for what is filled in, a % for the option that names a cluster (nameFlag). What is said of a command
 * is a comment behind it.
 */
export type Advice =
  // clusters
  | `corral ${'ls' | 'gc' | 'open' | 'version' | 'help *' | 'start *' | 'upgrade*'}`
  | `corral up ${'*' | '--runtime process' | `OTHER-NAME --runtime ${'docker' | 'process'}`}`
  | `${'CORRAL_HOME=ELSEWHERE' | 'PATH=/PATH/TO/ETCD:$PATH'} corral up*`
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
  | `corral exec NODE -- ${'chmod +x FILE' | 'env' | 'ls -l FILE'}`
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
  | `npm ${'ci*' | 'run build' | 'run package*'}`
  | `docker ${'info' | 'logs *' | 'network ls' | 'system df' | 'version'}`
  | `docker ${'ps -a --filter label=*=*' | 'save -o FILE.tar corral/node:latest'}`
  | 'export DOCKER_HOST=unix:///var/run/docker.sock'
  | 'unset DOCKER_HOST'
  | 'sudo apt-get install *'
  | `sudo ${'corral image build' | 'modprobe sch_netem' | 'sysctl -w *=*' | 'usermod -aG docker *'}`
  | 'chmod +x *'
  | 'cp -r* .'
  | 'df -h*'
  | "sed -i 's/\\r$//' *"
  | 'ss -ltn*';

/** Empty for the default cluster. */
export type NameFlag = '' | ` -n ${string}`;

/** With any text in place of each star; behind a blank the last one may be left out. */
type Filled<Line extends string> = Line extends `${infer Start}%${infer Rest}`
  ? `${Filled<Start>}${NameFlag}${Filled<Rest>}`
  : Line extends `${infer Start}*${infer Rest}`
    ? `${Start}${string}${Filled<Rest>}` | (Line extends `${infer Short} *` ? Filled<Short> : never)
    : Line;

/** Words, where no command does it. */
type Words =
  | `${'add' | 'ask' | 'check' | 'choose' | 'compare' | 'correct' | 'free' | 'give' | 'heal'} ${string}`
  | `${'install' | 'keep' | 'leave' | 'make' | 'name' | 'put' | 'read' | 'report' | 'run'} ${string}`
  | `${'set' | 'start' | 'stop' | 'upgrade' | 'use' | 'work' | 'write'} ${string}`
  | `${'change' | 'create' | 'delete' | 'fix' | 'increase' | 'omit' | 'pass' | 'remove'} ${string}`
  | `${'rename' | 'replace' | 'restart' | 'retry' | 'specify' | 'wait'} ${string}`
  | `${'dev --watch' | 'etcd2' | 'for a lossy link,' | 'reads' | 'the command' | '$private_ipv4'} ${string}`
  | `${'omit' | 'pass' | 'remove' | 'wait'} ${string}`
  | `unset DOCKER_HOST if ${string}`
  | `--${string}`;

export type Remedy = Filled<Advice> | `${Filled<Advice>}  # ${string}` | Words;

/** A sentence that ends with a remedy: `to begin anew: corral up`. */
export type Hint = `${string}${':' | ';'} ${Filled<Advice>}${'' | '\n'}`;

/** For a command that somebody typed, as it was probably meant. */
export function asGiven(text: string): Remedy {
  return text as Remedy;
}

/** One line for all. */
export function joined(remedies: readonly Remedy[], between: ' && ' | '; ' = ' && '): Remedy {
  return asGiven(remedies.join(between));
}
