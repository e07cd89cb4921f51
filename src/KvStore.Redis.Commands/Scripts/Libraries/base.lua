-- The basic functions of Lua 5.1, and its error messages.
local kv = ...
local G, behind, spend = kv.globals, kv.behind, kv.spend
local type, next, rawget, xpcall, match, getinfo, metatable = type, next, rawget, xpcall, string.match, debug.getinfo, debug.getmetatable

-- Returns the script's current position, or nothing if pcall called one of our functions directly.
function kv.where()
  for level = 2, 5000 do
    spend(20 + level // 4)
    local frame = getinfo(level, "Slf")
    if not frame or frame.func == xpcall then return nil end
    if frame.what ~= "C" and frame.source ~= "=kv" then return frame end
  end
end

function kv.reword(message)
  -- Lua counts no steps while it handles the error that stops a script, so no script code may run then.
  if not spend(100) then return nil, true end
  if type(message) ~= "string" or #message > 400 then return message end
  local ours = match(message, "^kv:%d+: (.*)")
  if ours then
    local frame = kv.where()
    message = frame and frame.short_src .. ":" .. frame.currentline .. ": " .. ours or ours
  end
  local line, part = match(message, "^([%w_]+:%d+: )bad 'for' ([%a ]+) %(number expected")
  if line then return line .. "'for' " .. part .. " must be a number" end
  local attempt, kind, place, name = match(message, "^([%w_]+:%d+: attempt to [%a ]-) (a %a+ value) %((%a+) ('[^']*')%)$")
  if not attempt then return message end
  if place == "constant" or ours then return attempt .. " " .. kind end
  return attempt .. " " .. place .. " " .. name .. " (" .. kind .. ")"
end

local function caught(ok, ...)
  if ok then return true, ... end
  local problem = ...
  return false, type(problem) == "table" and type(rawget(problem, "err")) == "string" and problem.err or problem
end

function G.pcall(f, ...) return caught(xpcall(f, kv.reword, ...)) end

function G.xpcall(f, handler)
  local ended = table.pack(xpcall(f, kv.reword))
  if ended[1] then return table.unpack(ended, 1, ended.n) end
  return false, (select(2, xpcall(handler, kv.reword, ended[2])))
end

function G.error(message, level)
  level = kv.integer(level, 2, "error", 1)
  if level <= 0 then error(message, 0) end
  error(kv.text(message), math.min(level, 200) + 1)
end

function G.assert(...)
  local holds, message = ...
  if holds then return ... end
  local frame = kv.where()
  message = message == nil and "assertion failed!" or kv.string(message, 2, "assert")
  error(frame and frame.short_src .. ":" .. frame.currentline .. ": " .. message or message, 0)
end

function G.tostring(value)
  local kind, meta = type(value), metatable(value)
  if kind == "string" or kind == "number" then return kv.text(value) end
  if kind == "nil" or kind == "boolean" then return tostring(value) end
  if kind == "userdata" then return "userdata: (nil)" end
  if meta and rawget(meta, "__tostring") then return (meta.__tostring(value)) end
  -- Use a sequence number, because addresses differ between nodes and must not be exposed to scripts.
  local run = kv.run
  run.names = run.names or { count = 0 }
  if not run.names[value] then run.names[value], run.names.count = run.names.count + 1, run.names.count + 1 end
  return string.format("%s: 0x%012x", kind, run.names[value])
end

function G.tonumber(value, base)
  if base == nil or base == 10 then return kv.tonumber(value) end
  value, base = kv.string(value, 1, "tonumber"), kv.integer(base, 2, "tonumber")
  spend(#value)
  local number = tonumber(base == 16 and match(value, "^0[xX](.+)") or value, base)
  return number and (number < 0 and number + 2 ^ 64 or number + 0.0)
end

function G.next(t, after)
  local key, value = next(kv.table(t, 1, "next"), after)
  if key == nil then return nil end
  if key == kv.callKey or key == "__le" and rawequal(value, kv.lessOrEqual) then return G.next(t, key) end
  return key, value
end

function G.pairs(t)
  local real = kv.table(t, 1, "pairs")
  local keys, at = kv.keys(real), 0
  return function()
    while at < #keys do
      at = at + 1
      local value = rawget(real, keys[at])
      if value ~= nil then return keys[at], value end
    end
  end, t, nil
end

local function following(t, index)
  local value = rawget(t, index + 1)
  if value ~= nil then return index + 1, value end
end

function G.ipairs(t)
  kv.table(t, 1, "ipairs")
  return following, t, 0.0
end

function G.unpack(t, from, to)
  t = kv.table(t, 1, "unpack")
  from, to = kv.integer(from, 2, "unpack", 1), kv.integer(to, 3, "unpack", #t)
  if to + 0.0 - from >= 7999 then error("too many results to unpack") end
  spend(to + 0.0 - from)
  if not metatable(t) then return table.unpack(t, from, to) end
  local raw = {}
  for i = from, to do raw[i] = rawget(t, i) end
  return table.unpack(raw, from, to)
end

function G.rawget(t, key) return rawget(kv.table(t, 1, "rawget"), key) end

function G.rawset(t, key, value)
  kv.writable(t, 1, "rawset")
  return rawset(t, key, value)
end

function G.setmetatable(t, meta)
  kv.writable(t, 1, "setmetatable")
  -- As in Lua 5.1, __call must be a function. See LuaVm.Conceal.
  if type(meta) == "table" and type(rawget(meta, "__call")) == "function" then rawset(meta, kv.callKey, meta.__call) end
  if type(meta) == "table" and rawget(meta, "__lt") and rawget(meta, "__le") == nil then rawset(meta, "__le", kv.lessOrEqual) end
  if type(meta) ~= "table" or rawget(meta, "__gc") == nil then return setmetatable(t, meta) end
  -- Lua 5.1 has no table finalizers. One would run unmetered during another script. Lua checks for it only now.
  local finalizer = meta.__gc
  meta.__gc = nil
  setmetatable(t, meta)
  rawset(meta, "__gc", finalizer)
  return t
end

function G.getmetatable(value)
  if behind[value] then return nil end
  return getmetatable(value)
end

function G.loadstring(source) return kv.compile(kv.string(source, 1, "loadstring")) end

-- The VM manages memory, so this does nothing.
function G.collectgarbage() return 0 end

-- A result must not depend on the speed of a node. This clock advances a microsecond per call, so a loop that waits for it ends.
G.os = kv.freeze {
  clock = function()
    kv.run.clock = (kv.run.clock or 0) + 1
    return kv.run.clock / 1e6
  end,
}

G.type, G.select, G.rawequal, G.gcinfo, G._VERSION = type, select, rawequal, G.collectgarbage, "Lua 5.1"

-- Lua51Rewriter.cs puts it around the operands of "..".
G._KV_TEXT = kv.text

-- NumericLoops.cs iterates over this in place of a numeric "for". As in Lua 5.1, a step of 0 counts as descending.
function G._KV_FOR(first, limit, step)
  first = kv.tonumber(first) or error("'for' initial value must be a number")
  limit = kv.tonumber(limit) or error("'for' limit must be a number")
  step = kv.tonumber(step) or error("'for' step must be a number")
  if step > 0 then return function(_, i) i = i + step if i <= limit then return i end end, nil, first - step end
  return function(_, i) i = i + step if limit <= i then return i end end, nil, first - step
end

-- Lua51Rewriter.cs puts this in the place of "%".
function G._KV_MOD(a, b)
  if type(a) ~= "number" or type(b) ~= "number" then
    if not (kv.tonumber(a) and kv.tonumber(b)) then return a % b end
  end
  return a - a / b // 1 * b
end
