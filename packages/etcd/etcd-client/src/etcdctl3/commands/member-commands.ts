// The `member` commands: add, remove, update, promote and list.
import { rpcs } from '@corral/v3-protocol';
import type { Member, ResponseHeader } from '@corral/v3-protocol';
import { toByteString } from '../../command-line/bytes.js';
import { ExitError, badArguments } from '../cli/exit-error.js';
import type { CommandContext } from '../cli/context.js';
import { fieldLine, headerFields, messageRenderers, tableRenderers } from '../cli/printer.js';
import { parseMemberId, requireSingleArg } from '../cli/flags.js';
import { quote } from '../go-format/go-text.js';

export async function runMemberList({ caller, callOptions, show }: CommandContext): Promise<void> {
  const response = await caller.call('memberList', { linearizable: true }, callOptions);
  const headers = ['ID', 'Status', 'Name', 'Peer Addrs', 'Client Addrs', 'Is Learner'];
  const rows = response.members.map(({ id, name, peerUrls, clientUrls, isLearner }) => [
    id.toString(16),
    name === '' ? 'unstarted' : 'started',
    toByteString(name),
    peerUrls.join(','),
    clientUrls.join(','),
    String(isLearner),
  ]);
  show({
    ...tableRenderers(headers, rows),
    fields: () => headerFields(response.header) + response.members.map(memberFields).join(''),
    ...messageRenderers(rpcs.memberList.response, response),
  });
}

function memberFields({ id, name, peerUrls, clientUrls, isLearner }: Member): string {
  return [
    fieldLine('ID', id),
    fieldLine('Name', toByteString(name)),
    ...peerUrls.map((url) => fieldLine('PeerURL', url)),
    ...clientUrls.map((url) => fieldLine('ClientURL', url)),
    fieldLine('IsLearner', isLearner),
    '\n',
  ].join('');
}

export async function runMemberAdd({
  args,
  flags,
  caller,
  callOptions,
  format,
  print,
  show,
}: CommandContext): Promise<void> {
  const [name, ...extraArgs] = args;
  if (name === undefined) throw badArguments('member name not provided');
  if (extraArgs.length > 0) {
    const urls = args.filter((arg) => /^http/i.test(arg));
    const hints = urls.map((url) => `, did you mean --peer-urls=${url}`);
    throw badArguments(`too many arguments${hints.join('')}`);
  }
  const peerUrls = parsePeerUrls(flags.text('peer-urls'));
  const request = { peerUrls, isLearner: flags.bool('learner') };
  const response = await caller.call('memberAdd', request, callOptions);
  const addedId = response.member?.id ?? 0n;
  show({
    simple: () => formatResult(addedId, response.header, 'added to'),
    ...messageRenderers(rpcs.memberAdd.response, response),
  });
  if (format !== 'simple') return;
  const cluster = response.members.flatMap((member) =>
    member.peerUrls.map((url) => `${member.id === addedId ? name : member.name}=${url}`),
  );
  const settings = {
    ETCD_NAME: name,
    ETCD_INITIAL_CLUSTER: cluster.join(','),
    ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrls.join(','),
    ETCD_INITIAL_CLUSTER_STATE: 'existing',
  };
  const lines = Object.entries(settings).map(
    ([variable, value]) => `${variable}=${quote(toByteString(value))}\n`,
  );
  print(`\n${lines.join('')}`);
}

export async function runMemberRemove({
  args,
  caller,
  callOptions,
  show,
}: CommandContext): Promise<void> {
  const id = parseMemberIdArg(args);
  const response = await caller.call('memberRemove', { id }, callOptions);
  show({
    simple: () => formatResult(id, response.header, 'removed from'),
    ...messageRenderers(rpcs.memberRemove.response, response),
  });
}

export async function runMemberUpdate(context: CommandContext): Promise<void> {
  const { args, flags, caller, callOptions, show } = context;
  const id = parseMemberIdArg(args);
  const peerUrls = parsePeerUrls(flags.text('peer-urls'));
  const response = await caller.call('memberUpdate', { id, peerUrls }, callOptions);
  show({
    simple: () => formatResult(id, response.header, 'updated in'),
    ...messageRenderers(rpcs.memberUpdate.response, response),
  });
}

export async function runMemberPromote({
  args,
  caller,
  callOptions,
  show,
}: CommandContext): Promise<void> {
  const id = parseMemberIdArg(args);
  const response = await caller.call('memberPromote', { id }, callOptions);
  show({
    simple: () => formatResult(id, response.header, 'promoted in'),
    ...messageRenderers(rpcs.memberPromote.response, response),
  });
}

function formatResult(id: bigint, header: ResponseHeader | undefined, action: string): string {
  const [member, cluster] = [id, header?.clusterId ?? 0n].map((value) => {
    return value.toString(16).padStart(16);
  });
  return `Member ${member} ${action} cluster ${cluster}\n`;
}

function parseMemberIdArg(args: readonly string[]): bigint {
  return parseMemberId(requireSingleArg(args, 'member ID is not provided'));
}

/** Validates the URLs here, because a server would accept and store an invalid one. */
function parsePeerUrls(text: string): readonly string[] {
  if (text === '') throw badArguments('member peer urls not provided');
  const urls = text.split(',');
  const invalidUrl = urls.find((url) => !/^(https?|unixs?):\/\/./.test(url));
  if (invalidUrl === undefined) return urls;
  throw new ExitError('error', `URL scheme must be http, https, unix, or unixs: ${invalidUrl}`);
}
