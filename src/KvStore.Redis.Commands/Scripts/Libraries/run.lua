-- Seals the sandbox, and returns the function that the VM calls to run a script.
local kv = ...
local G = kv.globals

G._G = kv.freeze(G)
setmetatable(G, { __index = function(_, name) error("Script attempted to access nonexistent global variable '" .. G.tostring(name) .. "'") end })
-- Sets the globals of all code compiled from now on (LUA_RIDX_GLOBALS).
debug.getregistry()[2] = G._G

local function failed(problem)
  local message, isStopped = kv.reword(problem)
  if isStopped then return end
  if type(message) == "table" then message = kv.text(rawget(message, "err")) else message = "ERR " .. G.tostring(message) end
  message = type(message) == "string" and string.match(string.sub(message, 1, 4096), "^[^\0]*") or "ERR unknown error"
  if kv.run.functions then return "ERR Error registering functions: " .. message end
  local frame = kv.where()
  return frame and message .. " script: " .. kv.run.name .. ", on " .. frame.source .. ":" .. frame.currentline .. "." or message
end

-- A library is rerun for each call, so its variables keep no state. Without a name, returns the list of its functions.
local function library(code, name, keys, arguments)
  local functions = { byName = {} }
  kv.run.functions = functions
  code()
  kv.run.functions = nil
  if name == "" then return functions end
  return (functions.byName[string.lower(name)] or error { err = "ERR Function not found" })(keys, arguments)
end

return function(code, isLibrary, name, keys, arguments, seed)
  local run, ok, result = { name = name, seed = seed, resp3 = false }, nil, nil
  kv.run = run
  if isLibrary then
    ok, result = xpcall(library, failed, code, name, keys, arguments)
  else
    G.KEYS, G.ARGV = keys, arguments
    ok, result = xpcall(code, failed)
  end
  kv.run, G.KEYS, G.ARGV = nil, nil, nil
  if not ok then result = { err = result } end
  return result, run.allowsOom, run.resp3
end
