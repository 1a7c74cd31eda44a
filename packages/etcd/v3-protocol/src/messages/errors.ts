// etcd's errors, each with its gRPC code and exact message, because clients compare messages. Every
// error name that the MVCC store returns is a key of this table.

export type Failure = { readonly code: number; readonly message: string };

export type FailureName = keyof typeof failures;

export const failures = {
  watchCanceled: failure(1, 'watch canceled'),
  requestCanceled: failure(1, 'request canceled'),

  proposalDropped: { code: 2, message: 'raft proposal dropped' },

  emptyKey: failure(3, 'key is not provided'),
  keyNotFound: failure(3, 'key not found'),
  valueProvided: failure(3, 'value is provided'),
  leaseProvided: failure(3, 'lease is provided'),
  tooManyOperations: failure(3, 'too many operations in txn request'),
  duplicateKey: failure(3, 'duplicate key given in txn request'),
  invalidSortOption: failure(3, 'invalid sort option'),
  requestTooLarge: failure(3, 'request is too large'),
  invalidMemberUrls: failure(3, 'given member URLs are invalid'),
  emptyUserName: failure(3, 'user name is empty'),
  emptyRoleName: failure(3, 'role name is empty'),
  permissionNotGiven: failure(3, 'permission not given'),
  authenticationFailed: failure(3, 'authentication failed, invalid user ID or password'),
  invalidAuthManagement: failure(3, 'invalid auth management'),
  oldAuthRevision: failure(3, 'revision of auth store is old'),
  wrongDowngradeVersionFormat: failure(3, 'wrong downgrade target version format'),
  invalidDowngradeVersion: failure(3, 'invalid downgrade target version'),

  // These two appear only as the cancel reason of a watch, never as a call's error.
  emptyRange: { code: 3, message: 'mvcc: watcher range is empty' },
  duplicateWatchId: { code: 3, message: 'mvcc: duplicate watch ID provided on the WatchStream' },

  deadlineExceeded: { code: 4, message: 'context deadline exceeded' },

  leaseNotFound: failure(5, 'requested lease not found'),
  memberNotFound: failure(5, 'member not found'),

  permissionDenied: failure(7, 'permission denied'),

  noSpace: failure(8, 'mvcc: database space exceeded'),
  tooManyRequests: failure(8, 'too many requests'),

  leaseExists: failure(9, 'lease already exists'),
  memberExists: failure(9, 'member ID already exist'),
  peerUrlExists: failure(9, 'Peer URLs already exists'),
  notEnoughStartedMembers: failure(9, 're-configuration failed due to not enough started members'),
  memberNotLearner: failure(9, 'can only promote a learner member'),
  learnerNotReady: failure(9, 'can only promote a learner member which is in sync with leader'),
  tooManyLearners: failure(9, 'too many learner members in cluster'),
  clusterIdMismatch: failure(9, 'cluster ID mismatch'),
  rootUserMissing: failure(9, 'root user does not exist'),
  rootRoleMissing: failure(9, 'root user does not have root role'),
  userExists: failure(9, 'user name already exists'),
  userNotFound: failure(9, 'user name not found'),
  roleExists: failure(9, 'role name already exists'),
  roleNotFound: failure(9, 'role name not found'),
  roleNotGranted: failure(9, 'role is not granted to the user'),
  permissionNotGranted: failure(9, 'permission is not granted to the role'),
  authNotEnabled: failure(9, 'authentication is not enabled'),
  notLeader: failure(9, 'not leader'),
  badLeaderTransferee: failure(9, 'bad leader transferee'),
  downgradeInProgress: failure(9, 'cluster has a downgrade job in progress'),
  noDowngrade: failure(9, 'no inflight downgrade job'),
  notCapable: failure(9, 'not capable'),
  notForLearners: failure(9, 'rpc not supported for learner'),
  clusterVersionMissing: failure(9, 'cluster version not found during downgrade'),

  compacted: failure(11, 'mvcc: required revision has been compacted'),
  futureRevision: failure(11, 'mvcc: required revision is a future revision'),
  leaseTtlTooLarge: failure(11, 'too large lease TTL'),

  noLeader: failure(14, 'no leader'),
  leaderChanged: failure(14, 'leader changed'),
  timedOut: failure(14, 'request timed out'),
  timedOutLeaderFailed: failure(14, 'request timed out, possibly due to previous leader failure'),
  timedOutConnectionLost: failure(14, 'request timed out, possibly due to connection lost'),
  timedOutApplying: failure(14, 'request timed out, waiting for the applied index took too long'),
  serverStopped: failure(14, 'server stopped'),
  unhealthyCluster: failure(14, 'unhealthy cluster'),

  corruptCluster: failure(15, 'corrupt cluster'),

  invalidAuthToken: failure(16, 'invalid auth token'),
} as const;

function failure(code: number, message: string): Failure {
  return { code, message: `etcdserver: ${message}` };
}
