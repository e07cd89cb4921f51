// express-session with connect-redis, for TypeProgramsSpec. It counts each visitor's views, and prints where it listens.
// Usage: node sessions.mjs PORT
import { RedisStore } from "connect-redis";
import express from "express";
import session from "express-session";
import { createClient } from "redis";

const client = await createClient({ socket: { host: "127.0.0.1", port: Number(process.argv[2]) } }).connect();
const app = express();
app.use(session({ store: new RedisStore({ client }), secret: "only for this test", resave: false, saveUninitialized: false }));
app.get("/session", (request, response, next) => {
  request.session.views = (request.session.views ?? 0) + 1;
  request.session.save((error) => (error ? next(error) : response.send(`${request.session.views}`)));
});
// The session's expiry is renewed after the response is sent, and that can fail too.
app.use((error, _request, response, _next) => response.headersSent || response.status(503).send(error.message));
const server = app.listen(0, "127.0.0.1", () => console.log(`http://127.0.0.1:${server.address().port}`));
