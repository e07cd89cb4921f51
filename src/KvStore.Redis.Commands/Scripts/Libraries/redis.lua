-- The table "redis", as in Redis 7.4.
local kv = ...
local type, select, command = type, select, kv.command
local R = {
  LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3, REPL_NONE = 0, REPL_AOF = 1, REPL_SLAVE = 2, REPL_REPLICA = 2, REPL_ALL = 3,
  REDIS_VERSION = "7.4.0", REDIS_VERSION_NUM = 0x070400,
}

local function wrong(why) return { err = "ERR " .. why } end

local function call(...)
  local words, count = { ... }, select("#", ...)
  if kv.run.functions then return wrong("a library can call no commands while it is loaded") end
  if count == 0 then return wrong("Please specify at least one argument for this redis lib call") end
  for i = 1, count do
    local kind = type(words[i])
    if kind ~= "number" and kind ~= "string" then
      return wrong("Lua redis lib command arguments must be strings or integers")
    end
  end
  return command(words, kv.run.resp3)
end

R.pcall = call

function R.call(...)
  local answer = call(...)
  if type(answer) == "table" and answer.err then error(answer) end
  return answer
end

function R.status_reply(...)
  return select("#", ...) == 1 and type(...) == "string" and { ok = ... } or wrong("wrong number or type of arguments")
end

function R.error_reply(...)
  if select("#", ...) ~= 1 or type(...) ~= "string" then return wrong("wrong number or type of arguments") end
  kv.spend(4 * #...)
  local message = string.match(..., "^%-?([^\0]*)")
  local code, rest = string.match(message, "^([^ ]*) (.*)")
  return { err = (code or "ERR") .. " " .. (string.match(string.match(rest or message, "^[\r\n]*(.*)"), "^.*[^\r\n]") or "") }
end

function R.sha1hex(...)
  if select("#", ...) ~= 1 then error(wrong("wrong number of arguments")) end
  return kv.sha1(kv.text(...))
end

function R.setresp(...)
  if select("#", ...) ~= 1 then error(wrong("redis.setresp() requires one argument.")) end
  local version = kv.tonumber(...)
  if version ~= 2 and version ~= 3 then error(wrong("RESP version must be 2 or 3.")) end
  kv.run.resp3 = version == 3
end

-- A command may have no effect besides its changes and its reply, so the message is discarded.
function R.log(...)
  if select("#", ...) < 2 then error(wrong("redis.log() requires two arguments or more.")) end
  local level = kv.tonumber((...)) or error(wrong("First argument must be a number (log level)."))
  if level < 0 or level > 3 then error(wrong("Invalid debug level.")) end
end

function R.set_repl(to)
  if to ~= R.REPL_ALL then error(wrong("every change is replicated: redis.set_repl takes redis.REPL_ALL only")) end
end

function R.replicate_commands() return true end

function R.acl_check_cmd(name, ...)
  if not kv.knows(name) then error(wrong("Invalid command passed to redis.acl_check_cmd()")) end
  return kv.allows({ name, ... })
end

-- As in Redis outside its debugger.
function R.breakpoint() return false end
function R.debug() end

local knownFlags = { ["no-writes"] = true, ["allow-oom"] = true, ["allow-stale"] = true, ["no-cluster"] = true, ["allow-cross-slot-keys"] = true }
local kinds = { function_name = "string", description = "string", callback = "function", flags = "table" }

function R.register_function(...)
  local functions, count, given, callback = kv.run.functions, select("#", ...), ...
  if not functions then error(wrong("redis.register_function can only be called on FUNCTION LOAD command")) end
  if count == 2 then given = { function_name = given, callback = callback } end
  if count > 2 or type(given) ~= "table" then error(wrong("wrong number of arguments to redis.register_function")) end
  local named, flags = {}, {}
  for key, value in next, given do
    if not kinds[key] then error(wrong("unknown argument given to redis.register_function")) end
    if type(value) ~= kinds[key] then error(wrong(key .. " argument given to redis.register_function must be a " .. kinds[key])) end
    named[key] = value
  end
  local name = named.function_name or error(wrong("redis.register_function must get a function name argument"))
  if not named.callback then error(wrong("redis.register_function must get a callback argument")) end
  for i, flag in ipairs(named.flags or {}) do flags[i] = knownFlags[flag] and flag or error(wrong("unknown flag given")) end
  kv.spend(#name)
  if not string.find(name, "^[%w_]+$") then
    error(wrong("Library names can only contain letters, numbers, or underscores(_) and must be at least one character long"))
  end
  if functions.byName[string.lower(name)] then error(wrong("Function already exists in the library")) end
  for _, flag in ipairs(flags) do
    if flag == "allow-oom" and string.lower(name) == string.lower(kv.run.name) then kv.run.allowsOom = true end
  end
  functions.byName[string.lower(name)], functions[#functions + 1] = named.callback, { name, named.description or false, flags }
end

kv.globals.redis = kv.freeze(R)
