// The text that `corral --help` prints before and after the list of commands.

export const programDescription =
  'Run a local CoreOS-style etcd cluster, and use fault injection to test your etcd application or ' +
  'Kubernetes operator. New to Corral? See "Getting started" below.';

export const helpFooter = `
Exit codes:
  0  success                          8  invalid configuration
  1  failure                          9  a check or corral try found a problem
  2  invalid command line            10  internal error
  3  no such cluster or node         11  planned faults were not injected
  4  cluster already exists         126  program cannot be executed
  5  environment problem            127  program not found
  6  timeout                        130  interrupted
  7  no quorum

Getting started:
  Boot a cluster, kill its leader, and remove the cluster:
    corral up
    corral fault kill leader
    corral down
  Change a component and roll it out to a running cluster (in a Corral clone):
    corral dev kv-raft --watch
  Run failover tests, on a running cluster or end to end (in a Corral clone):
    corral check run
    npx nx e2e -- failover
  Inject faults into the tests of your etcd application or Kubernetes operator:
    corral try -- go test ./...
    corral try --kubernetes -- go test ./controllers/...

Run "corral help COMMAND" for the options of a command, "corral help errors" for
a list of errors, and "corral help E_PORT_TAKEN" for the details of one error.`;
