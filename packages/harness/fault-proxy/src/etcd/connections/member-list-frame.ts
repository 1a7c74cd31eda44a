// Replaces the members' client URLs with the proxy's URLs in an HTTP/2 DATA frame that contains the
// member list.
import { rpcs } from '@corral/v3-protocol';
import type { Member, MessageType, RpcName } from '@corral/v3-protocol';
import { frameFlag, buildFrame, frameType } from '@corral/grpc/http2';
import { MessageSplitter, frameMessage } from '@corral/grpc/messages';
import { returnsMemberList } from '../calls/member-url-rewriter.js';
import type { MemberUrlRewriter } from '../calls/member-url-rewriter.js';
import { tryGunzip } from '../calls/gunzip.js';

/** Returns a DATA frame with the rewritten member list, or undefined if the original frame should be forwarded. */
export function rewriteMemberListFrame(
  name: RpcName,
  flags: number,
  streamId: number,
  data: Buffer,
  urlRewriter: MemberUrlRewriter,
): Buffer | undefined {
  if (!returnsMemberList(name)) return undefined;
  const [message] = new MessageSplitter(tryGunzip).read(data);
  if (message === undefined) return undefined;
  const type = rpcs[name].response as unknown as MessageType<{ members: readonly Member[] }>;
  const response = type.decode(message);
  const members = urlRewriter.rewriteMembers(response.members);
  const payload = frameMessage(type.encode({ ...response, members }));
  return buildFrame(frameType.data, flags & frameFlag.endStream, streamId, payload);
}
