-- The Lua CJSON library, with Redis's defaults.
local kv = ...
local type, rawget, sub, find, match, format, null = type, rawget, string.sub, string.find, string.match, string.format, kv.null
local metatable = debug.getmetatable

local defaults = {
  sparseAsObject = false, sparseRatio = 2, sparseSafe = 10, encodeDepth = 1000, decodeDepth = 1000, precision = 14, keepBuffer = true,
  encodeInvalid = false, decodeInvalid = true, markArrays = false,
}
local inheritsDefaults = { __index = defaults }
local arrayMark = kv.freeze { __is_cjson_array = true }

local meanings = { ['"'] = '"', ["\\"] = "\\", ["/"] = "/", b = "\b", f = "\f", n = "\n", r = "\r", t = "\t" }
local escapes = { ["\127"] = "\\u007f" }
for code = 0, 31 do escapes[string.char(code)] = format("\\u%04x", code) end
for letter, meaning in pairs(meanings) do escapes[meaning] = "\\" .. letter end

local function cannot(value, why) error("Cannot serialise " .. type(value) .. ": " .. why) end

-- Returns nil for a table that is encoded as an object.
local function arrayLength(settings, t)
  local meta = metatable(t)
  if meta and meta.__is_cjson_array then return #t end
  local most, count = 0, 0
  for key in next, t do
    if math.type(key) ~= "integer" or key < 1 then return nil end
    most, count = key > most and key or most, count + 1
  end
  if most > settings.sparseSafe and settings.sparseRatio > 0 and most > count * settings.sparseRatio then
    return not settings.sparseAsObject and cannot(t, "excessively sparse array") or nil
  end
  return most > 0 and most or nil
end

local function encodeNumber(settings, value)
  if value - value == 0 then
    return settings.precision == 14 and kv.text(value) or kv.spend(20) and format("%." .. settings.precision .. "g", value)
  end
  if not settings.encodeInvalid then cannot(value, "must not be NaN or Inf") end
  return settings.encodeInvalid == "null" and "null" or value ~= value and "nan" or kv.text(value)
end

local function encode(settings, value, depth)
  local kind = type(value)
  if kind == "string" then return kv.spend(2 * #value) and '"' .. string.gsub(value, '[\0-\31"\\/\127]', escapes) .. '"' end
  if kind == "number" then return encodeNumber(settings, value) end
  if kind == "boolean" then return tostring(value) end
  if value == nil or value == null then return "null" end
  if kind ~= "table" then cannot(value, "type not supported") end
  if depth > settings.encodeDepth then error("Cannot serialise, excessive nesting (" .. depth .. ")") end
  local parts, length = {}, arrayLength(settings, value)
  if length then
    for i = 1, length do parts[i] = encode(settings, rawget(value, i), depth + 1) end
    return "[" .. table.concat(parts, ",") .. "]"
  end
  for i, key in ipairs(kv.keys(value)) do
    if type(key) ~= "string" and type(key) ~= "number" then cannot(key, "table key must be a number or string") end
    local name = type(key) == "number" and encodeNumber(settings, key) or key
    parts[i] = encode(settings, name) .. ":" .. encode(settings, value[key], depth + 1)
  end
  return "{" .. table.concat(parts, ",") .. "}"
end

local function unicode(json, at)
  local code = tonumber(match(json, "^\\u(%x%x%x%x)", at) or "", 16)
  if not code or code & 0xf800 ~= 0xd800 then return code and utf8.char(code), at + 6 end
  local low = code < 0xdc00 and match(json, "^\\u([dD][c-fC-F]%x%x)", at + 6)
  return low and utf8.char(0x10000 + ((code & 0x3ff) << 10 | tonumber(low, 16) & 0x3ff)), at + 12
end

local function quoted(json, from)
  local parts, at = nil, from + 1
  while true do
    local plain, stop, mark = match(json, '^([^"\\\0]*)()(.?)', at)
    if mark == '"' then return "T_STRING", from, stop + 1, parts and table.concat(parts) .. plain or plain end
    if mark ~= "\\" then return "unexpected end of string", stop end
    local letter, meaning = sub(json, stop + 1, stop + 1), nil
    if letter == "u" then meaning, at = unicode(json, stop) else meaning, at = meanings[letter], stop + 2 end
    if not meaning then return letter == "u" and "invalid unicode escape code" or "invalid escape code", stop end
    parts = parts or {}
    parts[#parts + 1] = plain .. meaning
  end
end

local marks = {
  ["{"] = "T_OBJ_BEGIN", ["}"] = "T_OBJ_END", ["["] = "T_ARR_BEGIN", ["]"] = "T_ARR_END", [","] = "T_COMMA", [":"] = "T_COLON",
  [""] = "T_END", ["\0"] = "T_END",
}

-- Returns the next token: its kind or an error, its start, the position after it, and its value.
local function token(settings, json, from)
  local at, first = match(json, "^[ \t\r\n]*()(.?)", from)
  if marks[first] then return marks[first], at, at + 1 end
  if first == '"' then return quoted(json, at) end
  if first == "t" and find(json, "^true", at) then return "T_BOOLEAN", at, at + 4, true end
  if first == "f" and find(json, "^false", at) then return "T_BOOLEAN", at, at + 5, false end
  if first == "n" and find(json, "^null", at) then return "T_NULL", at, at + 4, null end
  if not settings.decodeInvalid then
    if not find(first, "[%d-]") then return "invalid token", at end
    if find(json, "^%-?0[xX%d]", at) or find(json, "^%-[iInN]", at) then return "invalid number", at end
  end
  local digits = match(json, "^[+-]?0[xX]%x+", at) or match(json, "^[+-]?[iInN]%a+", at) or match(json, "^[+%d-]%d*%.?%d*", at) or ""
  digits = digits .. (match(json, "^[eE][+-]?%d+", at + #digits) or "")
  local number = kv.tonumber(digits)
  if number then return "T_NUMBER", at, at + #digits, number end
  return find(first, "[+%d-]") and "invalid number" or "invalid token", at
end

local function unexpected(wanted, kind, at) error(format("Expected %s but found %s at character %d", wanted, kind, at)) end

local function decode(settings, json, depth, kind, at, after, value)
  if value ~= nil then return value, after end
  local isObject = kind == "T_OBJ_BEGIN"
  if not isObject and kind ~= "T_ARR_BEGIN" then unexpected("value", kind, at) end
  if depth > settings.decodeDepth then error(format("Found too many nested data structures (%d) at character %d", depth, at)) end
  local result, last = {}, isObject and "T_OBJ_END" or "T_ARR_END"
  if not isObject and settings.markArrays then setmetatable(result, arrayMark) end
  kind, at, after, value = token(settings, json, after)
  if kind == last then return result, after end
  while true do
    if isObject then
      if kind ~= "T_STRING" then unexpected("object key string", kind, at) end
      kind, at, after = token(settings, json, after)
      if kind ~= "T_COLON" then unexpected("colon", kind, at) end
      result[value], after = decode(settings, json, depth + 1, token(settings, json, after))
    else
      result[#result + 1], after = decode(settings, json, depth + 1, kind, at, after, value)
    end
    kind, at, after = token(settings, json, after)
    if kind == last then return result, after end
    if kind ~= "T_COMMA" then unexpected(isObject and "comma or object end" or "comma or array end", kind, at) end
    kind, at, after, value = token(settings, json, after)
  end
end

local function switch(allowsNull)
  return function(value, position, name)
    if type(value) == "boolean" then return value end
    value = kv.string(value, position, name)
    if value == "on" or value == "off" then return value == "on" end
    return allowsNull and value == "null" and value or kv.bad(position, name, "invalid option '" .. value .. "'")
  end
end

local function between(least, most)
  return function(value, position, name)
    value = kv.integer(value, position, name)
    return value >= least and value <= most and value or kv.bad(1, name, format("expected integer between %d and %d", least, most))
  end
end

-- The arguments of each function that changes settings: the setting, and its parser.
local options = {
  encode_sparse_array = { { "sparseAsObject", switch() }, { "sparseRatio", between(0, 0x7fffffff) }, { "sparseSafe", between(0, 0x7fffffff) } },
  encode_max_depth = { { "encodeDepth", between(1, 0x7fffffff) } },
  decode_max_depth = { { "decodeDepth", between(1, 0x7fffffff) } },
  encode_number_precision = { { "precision", between(1, 14) } },
  encode_keep_buffer = { { "keepBuffer", switch() } },
  encode_invalid_numbers = { { "encodeInvalid", switch(true) } },
  decode_invalid_numbers = { { "decodeInvalid", switch() } },
  decode_array_with_array_mt = { { "markArrays", switch() } },
}

-- Changes the settings whose arguments are not nil, and returns the current values.
local function configure(settings, name, ...)
  local parameters, values = options[name], { ... }
  if select("#", ...) > #parameters then kv.bad(#parameters + 1, name, "found too many arguments") end
  for i, parameter in ipairs(parameters) do
    local setting, parse = parameter[1], parameter[2]
    if values[i] ~= nil then settings[setting] = parse(values[i], i, name) end
    values[i] = type(settings[setting]) == "number" and settings[setting] + 0.0 or settings[setting]
  end
  return table.unpack(values, 1, #parameters)
end

-- Builds the library around a function that returns its settings.
local function library(current)
  local J = { null = null, _NAME = "cjson", _VERSION = "2.1.0" }

  function J.encode(...)
    if select("#", ...) ~= 1 then kv.bad(1, "encode", "expected 1 argument") end
    return encode(current(), ..., 1)
  end

  function J.decode(...)
    if select("#", ...) ~= 1 then kv.bad(1, "decode", "expected 1 argument") end
    local settings, json = current(), kv.string(..., 1, "decode")
    kv.spend(#json)
    if #json > 1 and find(json, "^.?\0") then error("JSON parser does not support UTF-16 or UTF-32") end
    local value, after = decode(settings, json, 1, token(settings, json, 1))
    local kind, at = token(settings, json, after)
    if kind ~= "T_END" then unexpected("the end", kind, at) end
    return value
  end

  function J.new()
    local settings = setmetatable({}, inheritsDefaults)
    return library(function() return settings end)
  end

  for name in pairs(options) do J[name] = function(...) return configure(current(), name, ...) end end
  return J
end

-- The settings of the global library belong to the run, because the next script may get any VM on any node.
kv.globals.cjson = kv.freeze(library(function()
  kv.run.cjson = kv.run.cjson or setmetatable({}, inheritsDefaults)
  return kv.run.cjson
end))
