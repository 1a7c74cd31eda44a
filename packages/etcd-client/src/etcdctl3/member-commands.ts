// The `member` commands: add, remove, update, promote and list.
import { rpcs } from '@corral/etcd3';
import type { Member, ResponseHeader } from '@corral/etcd3';
import { bytesOf } from '../command-line/bytes.js';
import { Exit, badArguments } from './exit.js';
import type { Context } from './context.js';
import { fieldLine, headerFields, messageForms, tableForms } from './display.js';
import { memberIdOf, onlyWord } from './flags.js';
import { quoted } from './go-text.js';

export async function runMemberList({ caller, limits, show }: Context): Promise<void> {
  const answer = await caller.call('memberList', { linearizable: true }, limits);
  const heads = ['ID', 'Status', 'Name', 'Peer Addrs', 'Client Addrs', 'Is Learner'];
  const rows = answer.members.map(({ id, name, peerUrls, clientUrls, isLearner }) => [
    id.toString(16),
    name === '' ? 'unstarted' : 'started',
    bytesOf(name),
    peerUrls.join(','),
    clientUrls.join(','),
    String(isLearner),
  ]);
  show({
    ...tableForms(heads, rows),
    fields: () => headerFields(answer.header) + answer.members.map(memberFields).join(''),
    ...messageForms(rpcs.memberList.response, answer),
  });
}

function memberFields({ id, name, peerUrls, clientUrls, isLearner }: Member): string {
  return [
    fieldLine('ID', id),
    fieldLine('Name', bytesOf(name)),
    ...peerUrls.map((url) => fieldLine('PeerURL', url)),
    ...clientUrls.map((url) => fieldLine('ClientURL', url)),
    fieldLine('IsLearner', isLearner),
    '\n',
  ].join('');
}

export async function runMemberAdd({
  words,
  flags,
  caller,
  limits,
  form,
  print,
  show,
}: Context): Promise<void> {
  const [name, ...more] = words;
  if (name === undefined) throw badArguments('member name not provided');
  if (more.length > 0) {
    const urls = words.filter((word) => /^http/i.test(word));
    const hints = urls.map((url) => `, did you mean --peer-urls=${url}`);
    throw badArguments(`too many arguments${hints.join('')}`);
  }
  const peerUrls = urlsOf(flags.text('peer-urls'));
  const request = { peerUrls, isLearner: flags.bool('learner') };
  const answer = await caller.call('memberAdd', request, limits);
  const added = answer.member?.id ?? 0n;
  show({
    simple: () => done(added, answer.header, 'added to'),
    ...messageForms(rpcs.memberAdd.response, answer),
  });
  if (form !== 'simple') return;
  const cluster = answer.members.flatMap((member) =>
    member.peerUrls.map((url) => `${member.id === added ? name : member.name}=${url}`),
  );
  const settings = {
    ETCD_NAME: name,
    ETCD_INITIAL_CLUSTER: cluster.join(','),
    ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrls.join(','),
    ETCD_INITIAL_CLUSTER_STATE: 'existing',
  };
  const lines = Object.entries(settings).map(
    ([variable, value]) => `${variable}=${quoted(bytesOf(value))}\n`,
  );
  print(`\n${lines.join('')}`);
}

export async function runMemberRemove({ words, caller, limits, show }: Context): Promise<void> {
  const id = oneId(words);
  const answer = await caller.call('memberRemove', { id }, limits);
  show({
    simple: () => done(id, answer.header, 'removed from'),
    ...messageForms(rpcs.memberRemove.response, answer),
  });
}

export async function runMemberUpdate(context: Context): Promise<void> {
  const { words, flags, caller, limits, show } = context;
  const id = oneId(words);
  const peerUrls = urlsOf(flags.text('peer-urls'));
  const answer = await caller.call('memberUpdate', { id, peerUrls }, limits);
  show({
    simple: () => done(id, answer.header, 'updated in'),
    ...messageForms(rpcs.memberUpdate.response, answer),
  });
}

export async function runMemberPromote({ words, caller, limits, show }: Context): Promise<void> {
  const id = oneId(words);
  const answer = await caller.call('memberPromote', { id }, limits);
  show({
    simple: () => done(id, answer.header, 'promoted in'),
    ...messageForms(rpcs.memberPromote.response, answer),
  });
}

function done(id: bigint, header: ResponseHeader | undefined, what: string): string {
  const [member, cluster] = [id, header?.clusterId ?? 0n].map((one) => {
    return one.toString(16).padStart(16);
  });
  return `Member ${member} ${what} cluster ${cluster}\n`;
}

function oneId(words: readonly string[]): bigint {
  return memberIdOf(onlyWord(words, 'member ID is not provided'));
}

/** Validates the URLs here, because a server would accept and store an invalid one. */
function urlsOf(text: string): readonly string[] {
  if (text === '') throw badArguments('member peer urls not provided');
  const urls = text.split(',');
  const wrong = urls.find((url) => !/^(https?|unixs?):\/\/./.test(url));
  if (wrong === undefined) return urls;
  throw new Exit('error', `URL scheme must be http, https, unix, or unixs: ${wrong}`);
}
