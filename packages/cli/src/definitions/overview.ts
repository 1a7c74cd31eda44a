// The layout of `corral --help`: how to get started, the commands grouped by use, and the exit codes.
import type { Command } from 'commander';

const summary =
  'Boot a CoreOS-style cluster on your laptop, hack on any of its components, and run failover ' +
  'tests: kill the leader, cut a link, fill a disk. Corral can also find the faults that break ' +
  'your own service, and "corral try" finds bugs in etcd clients and Kubernetes operators.';

const gettingStarted = `Getting started:
  Boot a cluster, see a key survive the leader's death, and remove the cluster:
    corral up
    corral etcdctl put hello world
    corral fault kill leader
    corral etcdctl get hello
    corral down
  Change a component and roll it out to a running cluster (in a Corral clone):
    corral dev kv-raft
  Run the failover tests (in a Corral clone):
    npx nx e2e -- failover
  Find the faults that break your own service, from its Compose file:
    corral check run --compose compose.yaml --probe http://web:8080/orders
  Inject faults into the tests of your etcd application or Kubernetes operator:
    corral try -- go test ./...
    corral try --kubernetes -- go test ./controllers/...`;

/** The commands under each heading of `corral --help`, in the order in which they are printed. */
const commandsByHeading = {
  'Commands to boot a cluster:': 'up status open ls stop start reset down gc',
  'Commands to use a cluster:': 'etcdctl fleetctl env wait logs node exec shell ssh cp',
  'Commands to change a component:': 'dev upgrade image',
  'Commands to test failover:': 'fault check',
  'Commands to test your application:': 'run try',
  'Commands for other uses:': 'cloud-config export completion version help',
};

const footer = `
Exit codes:
  0  success                          8  invalid configuration
  1  failure                          9  a check or corral try found a problem
  2  invalid command line            10  internal error
  3  no such cluster or node         11  planned faults were not injected
  4  cluster already exists         126  program cannot be executed
  5  environment problem            127  program not found
  6  timeout                        130  interrupted
  7  no quorum

Run "corral help COMMAND" for the options of a command, "corral help errors" for
a list of errors, and "corral help E_PORT_TAKEN" for the details of one error.`;

/**
 * Adds the introduction, the command groups and the exit codes to `corral --help`. Call this once all
 * commands are defined.
 */
export function addOverview(program: Command): void {
  program.description(`${summary}\n\n${gettingStarted}`).addHelpText('after', footer);
  const order: string[] = [];
  for (const [heading, names] of Object.entries(commandsByHeading)) {
    for (const name of names.split(' ')) {
      program.commands.find((command) => command.name() === name)?.helpGroup(heading);
      order.push(name);
    }
  }
  // Commander lists the groups and their commands in the order of this array.
  (program.commands as Command[]).sort((a, b) => order.indexOf(a.name()) - order.indexOf(b.name()));
}
