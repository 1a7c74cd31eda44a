// A sample library with a fixed etcd port that propagates errors. Only `lock` retries, which is its bug.
const url = `http://localhost:${process.env.SHOP_PORT ?? 2379}/v3/kv`;

async function post(path, message) {
  const headers = { connection: 'close' };
  const response = await fetch(`${url}/${path}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(message),
  });
  if (!response.ok) throw new Error((await response.json()).message);
  return response.json();
}

export const clear = () => post('deleterange', { key: btoa('\0'), range_end: btoa('\0') });

export const put = (key) => post('put', { key: btoa(key) });

export async function lock(name) {
  const key = btoa(name);
  const compare = [{ key, target: 'CREATE', create_revision: 0 }];
  const take = () => post('txn', { compare, success: [{ request_put: { key } }] });
  return (await take().catch(take)).succeeded === true;
}
