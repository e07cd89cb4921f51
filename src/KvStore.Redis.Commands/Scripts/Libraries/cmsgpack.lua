-- The lua-cmsgpack library: MessagePack encoding.
local kv = ...
local type, pack, char = type, string.pack, string.char
-- Tables nested deeper are written as nil, so that encoding a cyclic table terminates.
local DEEPEST = 16
local M = { _NAME = "cmsgpack", _VERSION = "lua-cmsgpack 0.4.0" }

local function number(value)
  local whole = math.tointeger(value)
  if not whole then return string.unpack("f", pack("f", value)) == value and pack(">Bf", 0xca, value) or pack(">Bd", 0xcb, value) end
  if whole >= -32 and whole < 128 then return pack("b", whole) end
  for power = 0, 3 do
    local size = 1 << power
    if whole >= 0 and whole >> 8 * size == 0 then return pack(">BI" .. size, 0xcc + power, whole) end
    if whole < 0 and ~whole >> 8 * size - 1 == 0 then return pack(">Bi" .. size, 0xd0 + power, whole) end
  end
end

local function head(count, few, short, long)
  return count < few and char(short + count) or count < 0x10000 and pack(">BI2", long, count) or pack(">BI4", long + 1, count)
end

local function encode(value, depth)
  local kind = type(value)
  if kind == "string" then return (#value >= 32 and #value < 256 and char(0xd9, #value) or head(#value, 32, 0xa0, 0xda)) .. value end
  if kind == "number" then return number(value) end
  if kind == "boolean" then return value and "\xc3" or "\xc2" end
  if kind ~= "table" or depth == DEEPEST then return "\xc0" end
  local keys, parts, isArray = kv.keys(value), {}, true
  for i = 1, #keys do isArray = isArray and rawget(value, i) ~= nil end
  for i, key in ipairs(keys) do parts[i] = isArray and encode(value[i], depth + 1) or encode(key, depth + 1) .. encode(value[key], depth + 1) end
  return (isArray and head(#keys, 16, 0x90, 0xdc) or head(#keys, 16, 0x80, 0xde)) .. table.concat(parts)
end

function M.pack(...)
  local values = table.pack(...)
  if values.n == 0 then kv.bad(0, "pack", "MessagePack pack needs input.") end
  for i = 1, values.n do values[i] = encode(values[i], 0) end
  return table.concat(values)
end

-- The field that follows each type byte: a number or a count.
local follows = {
  [0xca] = ">f", [0xcb] = ">d", [0xcc] = "B", [0xcd] = ">I2", [0xce] = ">I4", [0xcf] = ">I8", [0xd0] = "b", [0xd1] = ">i2", [0xd2] = ">i4", [0xd3] = ">i8",
  [0xd9] = "B", [0xda] = ">I2", [0xdb] = ">I4", [0xdc] = ">I2", [0xdd] = ">I4", [0xde] = ">I2", [0xdf] = ">I4",
}

local function need(data, at, bytes)
  if at + bytes - 1 > #data then error("Missing bytes in input.") end
end

local function decode(data, at)
  need(data, at, 1)
  local first, count = string.byte(data, at), nil
  at = at + 1
  if first < 0x80 or first >= 0xe0 then return (first ~ 0x80) - 128.0, at end
  if first == 0xc0 then return nil, at end
  if first == 0xc2 or first == 0xc3 then return first == 0xc3, at end
  if first < 0xc0 then
    count = first & (first < 0xa0 and 15 or 31)
  else
    need(data, at, string.packsize(follows[first] or error("Bad data format in input.")))
    count, at = string.unpack(follows[first], data, at)
    if first < 0xd9 then return count * 1.0, at end
  end
  if first >= 0xa0 and first < 0xdc then
    need(data, at, count)
    return string.sub(data, at, at + count - 1), at + count
  end
  local result = {}
  for i = 1, count do
    local key = i
    if first < 0x90 or first >= 0xde then key, at = decode(data, at) end
    result[key], at = decode(data, at)
  end
  return result, at
end

-- Returns the offset of the remaining data (-1 if there is none), and the values.
local function several(name, data, most, offset)
  data = kv.string(data, 1, name)
  if offset < 0 or most < 0 then error("Invalid request to unpack with offset of " .. offset .. " and limit of " .. #data .. ".") end
  if offset > #data then error("Start offset " .. offset .. " greater than input length " .. #data .. ".") end
  local values, count, at = {}, 0, offset + 1
  while at <= #data and count < most do
    count = count + 1
    values[count], at = decode(data, at)
  end
  return at > #data and -1.0 or at - 1.0, kv.globals.unpack(values, 1, count)
end

function M.unpack(data) return select(2, several("unpack", data, math.huge, 0)) end

function M.unpack_one(data, offset) return several("unpack_one", data, 1, kv.integer(offset, 2, "unpack_one", 0)) end

function M.unpack_limit(data, most, offset)
  most, offset = kv.integer(most, 2, "unpack_limit"), kv.integer(offset, 3, "unpack_limit", 0)
  if most == 0 and offset == 0 then return M.unpack(data) end
  return several("unpack_limit", data, most, offset)
end

kv.globals.cmsgpack = kv.freeze(M)
