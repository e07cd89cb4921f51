-- The table library of Lua 5.1, which ignores metatables and accepts out-of-range positions.
local kv = ...
local type, select, rawget, rawset, metatable, integer, writable = type, select, rawget, rawset, debug.getmetatable, kv.integer, kv.writable
local T = {}

local function shift(t, from, to, by)
  kv.spend(to + 0.0 - from)
  if not metatable(t) then return table.move(t, from, to, from + by) end
  if by > 0 then from, to = to, from end
  for i = from, to, -by do rawset(t, i + by, rawget(t, i)) end
end

function T.insert(t, ...)
  writable(t, 1, "insert")
  local count, at, value = select("#", ...), ...
  if count == 1 then
    at, value = #t + 1, at
  elseif count == 2 then
    at = integer(at, 2, "insert")
    shift(t, at, #t, 1)
  else
    error("wrong number of arguments to 'insert'")
  end
  rawset(t, at, value)
end

function T.remove(t, at)
  writable(t, 1, "remove")
  local last = #t
  at = integer(at, 2, "remove", last)
  if at < 1 or at > last then return end
  local value = rawget(t, at)
  shift(t, at + 1, last, -1)
  rawset(t, last, nil)
  return value
end

function T.concat(t, between, from, to)
  t, between = kv.table(t, 1, "concat"), between == nil and "" or kv.string(between, 2, "concat")
  local parts = {}
  for i = integer(from, 3, "concat", 1), integer(to, 4, "concat", #t) do
    local part = kv.text(rawget(t, i))
    if type(part) ~= "string" then error("invalid value (" .. type(part) .. ") at index " .. i .. " in table for 'concat'") end
    parts[#parts + 1] = part
  end
  return table.concat(parts, between)
end

-- Each comparison goes through Lua, where it is counted.
function T.sort(t, less)
  writable(t, 1, "sort")
  if less ~= nil and type(less) ~= "function" then kv.expected("function", less, 2, "sort") end
  table.sort(t, less and function(a, b) return less(a, b) end or function(a, b) return a < b end)
end

function T.getn(t) return #kv.table(t, 1, "getn") + 0.0 end

function T.maxn(t)
  local most = 0
  for key in next, kv.table(t, 1, "maxn") do
    if type(key) == "number" and key > most then most = key end
  end
  return most + 0.0
end

for name, each in pairs { foreach = kv.globals.pairs, foreachi = kv.globals.ipairs } do
  T[name] = function(t, visit)
    for key, value in each(t) do
      local result = visit(key, value)
      if result ~= nil then return result end
    end
  end
end

kv.globals.table = kv.freeze(T)
