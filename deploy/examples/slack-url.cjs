// Makes a Slack app for Node.js call Live Tea instead of Slack, without a change to the app.
//
//   node --env-file=app.env --require ./slack-url.cjs app.js
//
// Each copy of @slack/web-api gets the address in SLACK_API_URL. Code that this file cannot reach,
// such as a bundled copy, gets an error when it connects to Slack. So the token stays here.
'use strict';
const Module = require('node:module');
const net = require('node:net');
const tls = require('node:tls');

const CLIENT_FILE = /[\\/]@slack[\\/]web-api[\\/]dist[\\/]WebClient\.js$/;
const SLACK_HOST = /(^|\.)slack\.com\.?$/i;

const address = process.env.SLACK_API_URL ?? '';
if (!/^https?:\/\/[^/]/.test(address)) {
  console.error('slack-url.cjs: set SLACK_API_URL, for example to https://chat.example.com/api/');
  process.exit(1);
}
const slackApiUrl = address.replace(/\/?$/, '/');

/** @param {{ WebClient: new (token?: string, options?: object) => object }} library */
function setAddress(library) {
  library.WebClient = class WebClient extends library.WebClient {
    /**
     * @param {string} [token]
     * @param {object} [options]
     */
    constructor(token, options) {
      super(token, { ...options, slackApiUrl });
    }
  };
}

// Node.js calls this method for each CommonJS file, also if an ES module imports the file.
const loader = /** @type {Module & { load(file: string): void }} */ (Module.prototype);
const { load } = loader;
loader.load = function (file) {
  load.call(this, file);
  if (CLIENT_FILE.test(file)) setAddress(this.exports);
};

// HTTPS and WebSocket clients all call tls.connect, also when they use a proxy.
tls.connect = new Proxy(tls.connect, {
  apply(connect, self, args) {
    const host = args
      .flatMap(arg => [arg, arg?.host, arg?.servername])
      .find(name => typeof name === 'string' && SLACK_HOST.test(name));
    if (host === undefined) return Reflect.apply(connect, self, args);
    const message = `slack-url.cjs: refused to connect to ${host}. Set the address in the app.`;
    console.error(message);
    const socket = new tls.TLSSocket(new net.Socket());
    setImmediate(() => socket.destroy(new Error(message)));
    return socket;
  },
});
Module.syncBuiltinESMExports();
