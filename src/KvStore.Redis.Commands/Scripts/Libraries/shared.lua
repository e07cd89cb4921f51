-- Shared helpers. These files run once per VM, in Lua 5.4 with its own globals, and fill kv.globals, which is all that a script sees.
-- Two rules: a table that outlives a script is exposed only frozen; work in C that grows with its input is charged first, by kv.spend.
local kv = ...
local type, next, tonumber, format, find, tointeger, spend = type, next, tonumber, string.format, string.find, math.tointeger, kv.spend

kv.globals, kv.behind = {}, {}

local READ_ONLY = "Attempt to modify a readonly table"
local function refuse() error(READ_ONLY) end

-- Returns an empty proxy table that gives read-only access to another.
function kv.freeze(real)
  local front = setmetatable({}, { __index = real, __newindex = refuse, __metatable = false })
  kv.behind[front] = real
  return front
end

function kv.bad(position, name, why) error(format("bad argument #%d to '%s' (%s)", position, name, why)) end

function kv.expected(kind, value, position, name)
  kv.bad(position, name, kind .. " expected, got " .. type(value))
end

-- Formats a number as Lua 5.1 does. Returns any other value unchanged.
function kv.text(value)
  if type(value) ~= "number" then return value end
  local whole = value ~= 0 and value < 1e14 and value > -1e14 and tointeger(value)
  spend(20)
  return whole and whole .. "" or format("%.14g", value)
end

local named = { inf = 1 / 0, infinity = 1 / 0, nan = math.abs(0 / 0) }

-- Lua 5.1 has floats only, and reads them as C does.
function kv.tonumber(value)
  if type(value) == "number" then return value * 1.0 end
  if type(value) ~= "string" then return nil end
  if #value > 32 then spend(#value) end
  local number = tonumber(value)
  if number == 0 and find(value, "^%s*%-") then return -0.0 end
  if number then return #value > 17 and tonumber(value .. ".0") or number * 1.0 end
  if #value > 32 then return nil end
  local sign, word = string.match(string.lower(value), "^%s*([+-]?)(%a+)%s*$")
  return named[word] and (sign == "-" and -named[word] or named[word])
end

function kv.string(value, position, name)
  if type(value) == "string" then return value end
  return type(value) == "number" and kv.text(value) or kv.expected("string", value, position, name)
end

function kv.number(value, position, name) return kv.tonumber(value) or kv.expected("number", value, position, name) end

function kv.integer(value, position, name, default)
  if value == nil and default then return default end
  if type(value) ~= "number" then value = kv.number(value, position, name) end
  return tointeger(value) or tointeger(value < 0 and -(-value // 1) or value // 1) or math.mininteger
end

function kv.table(value, position, name)
  if type(value) ~= "table" then kv.expected("table", value, position, name) end
  return kv.behind[value] or value
end

function kv.writable(value, position, name)
  if type(value) ~= "table" then kv.expected("table", value, position, name) end
  if kv.behind[value] then error(READ_ONLY, 0) end
end

-- Without __le, Lua 5.1 evaluates a <= b as not (b < a). setmetatable adds this function as __le, and iteration skips it.
function kv.lessOrEqual(a, b) return not (b < a) end

-- Returns a table's keys with the strings last and sorted, because Lua's own order differs between VMs.
function kv.keys(t)
  local keys, names, bytes = {}, {}, 0
  for key, value in next, t do
    if type(key) ~= "string" then
      keys[#keys + 1] = key
    elseif key ~= kv.callKey and (key ~= "__le" or not rawequal(value, kv.lessOrEqual)) then
      names[#names + 1], bytes = key, bytes + #key
    end
  end
  if #names > 1 then
    spend((4 * #names + bytes / 2) * math.log(#names, 2))
    table.sort(names)
  end
  return table.move(names, 1, #names, #keys + 1, keys)
end
