namespace Petabridge.Cmd;

/// <summary>A command's arguments by name, with defaults for those that were omitted.</summary>
public sealed class ParsedArguments
{
    private readonly ILookup<string, string> _values;

    internal ParsedArguments(CommandDefinition definition, Command command)
    {
        var given = from argument in command.Arguments
                    let known = definition.ArgumentOf(argument.Item1)
                    where known is not null
                    select (known.Name, Value: argument.Item2);
        var supplied = given.ToList();
        var left = from argument in definition.Arguments
                   where argument.Default is not null && supplied.TrueForAll(one => one.Name != argument.Name)
                   select (argument.Name, Value: argument.Default!);
        _values = supplied.Concat(left).ToLookup(one => one.Name, one => one.Value);
    }

    /// <summary>Returns all given values, or else the default. Empty if there is neither.</summary>
    public IEnumerable<string> ArgumentValues(string name) => _values[name];
}
