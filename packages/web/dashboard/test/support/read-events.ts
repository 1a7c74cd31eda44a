// A minimal server-sent events client that shares no code with the server.

export type StreamEvent = {
  readonly id: string | undefined;
  readonly type: string;
  readonly data: unknown;
};

/**
 * Yields the events of a stream, reading only on demand. Calling `return()` closes the request. SSE
 * comment lines are yielded with the type `comment`.
 */
export async function* readEvents(
  url: string,
  headers: Readonly<Record<string, string>> = {},
): AsyncGenerator<StreamEvent, void, undefined> {
  const { status, body } = await fetch(url, { headers });
  if (status !== 200 || body === null) throw new Error(`status ${status}`);
  let text = '';
  for await (const chunk of body.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    const messages = text.split('\n\n');
    text = messages.pop() ?? '';
    for (const message of messages) {
      const getField = (name: string) => new RegExp(`^${name}: ?(.*)$`, 'm').exec(message)?.[1];
      const data = getField('data');
      if (message.startsWith(':')) yield { id: undefined, type: 'comment', data: null };
      if (data === undefined) continue;
      const type = getField('event') ?? 'message';
      yield { id: getField('id'), type, data: JSON.parse(data) as unknown };
    }
  }
}

export async function nextEvent(events: AsyncGenerator<StreamEvent>): Promise<StreamEvent> {
  const { value } = (await events.next()) as IteratorResult<StreamEvent, undefined>;
  if (value === undefined) throw new Error('the stream has ended');
  return value;
}
