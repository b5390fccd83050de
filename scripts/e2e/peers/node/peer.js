// Performs typical ZooKeeper operations with node-zookeeper-client, and prints one result line per operation:
//
//   node peer.js HOST:PORT,HOST:PORT,HOST:PORT
//
// A line that begins with "! " asks the test to kill or start a server, and is
// answered by a line on stdin.
'use strict';

const readline = require('readline');
const zk = require('node-zookeeper-client');

const servers = process.argv[2];
const patience = 60000; // the timeout for every wait, in milliseconds
const say = (line) => process.stdout.write(line + '\n');
const orders = readline.createInterface({ input: process.stdin })[Symbol.asyncIterator]();

async function order(line) {
  say('! ' + line);
  await orders.next();
}

// within adds a timeout to a wait. The error names the event that did not happen.
function within(what, promise) {
  let timer;
  const late = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error('never happened: ' + what)), patience);
  });
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}

async function connect() {
  const client = zk.createClient(servers, { sessionTimeout: 20000, spinDelay: 50, retries: 0 });
  const connected = within('a session', new Promise((resolve) => client.once('connected', resolve)));
  client.connect();
  await connected;
  return client;
}

// call wraps a callback-style operation in a promise.
function call(target, name, ...args) {
  return within(name, new Promise((resolve, reject) => {
    target[name](...args, (error, ...results) => (error ? reject(error) : resolve(results)));
  }));
}

const zxid = (buffer) => '0x' + (buffer.toString('hex').replace(/^0+/, '') || '0');

// show formats a result of any type.
function show(value) {
  if (Buffer.isBuffer(value)) return JSON.stringify(value.toString());
  if (Array.isArray(value)) return '[' + value.map(show).join(', ') + ']';
  if (value && value.czxid) {
    return `czxid=${zxid(value.czxid)} mzxid=${zxid(value.mzxid)} pzxid=${zxid(value.pzxid)} version=${value.version} cversion=${value.cversion} ` +
      `aversion=${value.aversion} length=${value.dataLength} children=${value.numChildren} ephemeral=${zxid(value.ephemeralOwner) !== '0x0'}`;
  }
  if (value && value.id) return `${value.permission}:${value.id.scheme}:${value.id.id}`;
  if (value && value.type !== undefined) return `{op ${value.type} ${value.err || ''}${value.path || ''}${value.stat ? show(value.stat) : ''}}`;
  return String(value);
}

async function tell(label, target, name, ...args) {
  try {
    const results = await call(target, name, ...args);
    say(`${label}: ${results.map(show).join(' ')}`.trimEnd());
  } catch (error) {
    if (error.getName === undefined) throw error;
    say(`${label}: failed: ${error.getName()}`);
  }
}

// children returns the sorted child names, because the protocol does not define their order.
async function children(client, path) {
  const [names, stat] = await call(client, 'getChildren', path);
  say(`children of ${path}: ${show(names.sort())} ${show(stat)}`);
}

// clear deletes a subtree. The library's removeRecursive misses znodes that are more than two levels deep.
async function clear(client, path) {
  const [names] = await call(client, 'getChildren', path);
  for (const name of names) await clear(client, `${path}/${name}`);
  await call(client, 'remove', path);
}

async function znodes(a) {
  const mode = zk.CreateMode;
  say('# znodes');
  await tell('create', a, 'create', '/n', Buffer.from('one'));
  await tell('create it again', a, 'create', '/n', Buffer.from('two'));
  await tell('create without parent', a, 'create', '/n/no/x');
  await tell('create ephemeral', a, 'create', '/n/e', mode.EPHEMERAL);
  await tell('create below it', a, 'create', '/n/e/x');
  await tell('create sequential', a, 'create', '/n/s-', mode.PERSISTENT_SEQUENTIAL);
  await tell('create ephemeral sequential', a, 'create', '/n/s-', mode.EPHEMERAL_SEQUENTIAL);
  await tell('create a path', a, 'mkdirp', '/n/a/b/c', Buffer.from('deep'));
  await tell('get', a, 'getData', '/n');
  await tell('get null', a, 'getData', '/n/e');
  await tell('get the deep one', a, 'getData', '/n/a/b/c');
  await tell('get what is not there', a, 'getData', '/n/no');
  await tell('exists', a, 'exists', '/n/a');
  await tell('exists what is not there', a, 'exists', '/n/no');
  await children(a, '/n');
  await tell('set', a, 'setData', '/n', Buffer.from('λόγος'));
  await tell('set of an old version', a, 'setData', '/n', Buffer.from('x'), 0);
  await tell('get', a, 'getData', '/n');
  await tell('delete what has children', a, 'remove', '/n');
  await tell('delete of another version', a, 'remove', '/n/e', 7);
  await tell('delete', a, 'remove', '/n/e');
}

async function lists(a) {
  say('# transactions');
  await tell('all', a.transaction().create('/n/t', Buffer.from('t')).check('/n/t', 0).setData('/n/t', Buffer.from('u'), 0).remove('/n/t', 1), 'commit');
  await tell('none', a.transaction().create('/n/t').remove('/n/none'), 'commit');
  await tell('left of it', a, 'exists', '/n/t');
}

async function rights(a) {
  say('# ACLs');
  await tell('of everyone', a, 'getACL', '/n');
  a.addAuthInfo('digest', Buffer.from('ann:secret'));
  await tell('create for its maker', a, 'create', '/n/mine', Buffer.from('x'), zk.ACL.CREATOR_ALL_ACL);
  const b = await connect();
  await tell('another gets it', b, 'getData', '/n/mine');
  await tell('another sets it', b, 'setData', '/n/mine', Buffer.from('y'));
  b.addAuthInfo('digest', Buffer.from('ann:secret'));
  await tell('who knows the password gets it', b, 'getACL', '/n/mine');
  await tell('and opens it', b, 'setACL', '/n/mine', zk.ACL.OPEN_ACL_UNSAFE);
  b.close();
}

// expect sets a watch and returns a function that waits for its event.
async function expect(client, name, path) {
  let fire;
  const event = new Promise((resolve) => { fire = resolve; });
  await call(client, name, path, fire);
  return async () => {
    const e = await within(`an event of ${path}`, event);
    say(`${name} of ${path}: ${e.getName()} ${e.getPath()}`);
  };
}

async function watches(a) {
  say('# watches');
  const b = await connect();
  const born = await expect(a, 'exists', '/n/w');
  const more = await expect(a, 'getChildren', '/n');
  await tell('another creates', b, 'create', '/n/w', zk.CreateMode.EPHEMERAL);
  await born();
  await more();
  const changed = await expect(a, 'getData', '/n/w');
  await tell('another sets', b, 'setData', '/n/w', Buffer.from('w'));
  await changed();
  const gone = await expect(a, 'exists', '/n/w');
  b.close();
  await gone();
}

// moving kills the client's server. The session, its ephemeral znode and its watch must survive the failover.
async function moving(a) {
  say('# a server dies');
  await tell('create ephemeral', a, 'create', '/n/stays', zk.CreateMode.EPHEMERAL);
  const changed = await expect(a, 'getData', '/n/stays');
  const session = a.getSessionId().toString('hex');
  const port = a.connectionManager.socket.remotePort;
  const victim = servers.split(',').find((s) => s.endsWith(':' + port));
  const back = within('a connection', new Promise((resolve) => a.once('connected', resolve)));
  await order('kill ' + victim);
  await back;
  say('the same session: ' + (session === a.getSessionId().toString('hex')));
  await tell('its ephemeral znode', a, 'setData', '/n/stays', Buffer.from('s'));
  await changed();
  await order('start ' + victim);
}

async function main() {
  const a = await connect();
  await znodes(a);
  await lists(a);
  await rights(a);
  await watches(a);
  await moving(a);
  say('# the end');
  await children(a, '/n');
  await clear(a, '/n');
  await tell('left of it', a, 'exists', '/n');
  a.close();
}

main().then(() => process.exit(0), (error) => {
  process.stderr.write(`${error.stack}\n`);
  process.exit(1);
});
