using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace KvStore.Client.Values;

/// <summary>
/// Searches the contracts of a type and of its members for what a read could never restore. A type or member with a converter is
/// trusted. Used for one search; not thread-safe.
/// </summary>
internal sealed class ContractCheck(JsonContracts contracts)
{
    private readonly HashSet<Type> _visited = [];

    /// <param name="type">The declared type.</param>
    /// <param name="member">The member that has this type, or whose items have it.</param>
    public Loss? Find(Type type, string member)
    {
        if (!_visited.Add(type)) return null;
        JsonTypeInfo contract;
        try
        {
            contract = contracts.For(type);
        }
        catch (InvalidOperationException invalid)
        {
            return new Loss(member, $"has no valid JSON contract ({invalid.Message.TrimEnd('.')})", "Change its type");
        }
        return contract switch
        {
            { Kind: JsonTypeInfoKind.None } => null,
            { Kind: JsonTypeInfoKind.Object, ElementType: { } wrapped } => Find(wrapped, member), // such as an F# option
            { Kind: JsonTypeInfoKind.Object } => FindInObject(contract, member) ?? FindInDerived(contract, member),
            _ => FindInCollection(contract, member),
        };
    }

    private static Loss? FindInConstructor(JsonTypeInfo contract, string member)
    {
        var type = TypeNames.Of(contract.Type);
        if (contract.Type.IsAbstract)
            return contract.PolymorphismOptions is not null
                ? null
                : new Loss(member, $"has the abstract type {type}", $"List the types derived from {type} with [JsonDerivedType]");
        if (contract.CreateObject is not null) return null;
        if (contract.ConstructorAttributeProvider is not ConstructorInfo constructor)
            return new Loss(member, $"has the type {type}, which JSON cannot construct", "Add a [JsonConstructor] to that type");
        var unbound = constructor.GetParameters().FirstOrDefault(
            parameter => !contract.Properties.Any(property => property.AssociatedParameter?.Position == parameter.Position));
        return unbound is null
            ? null
            : new Loss(
                member, $"has the type {type}, whose constructor's parameter '{unbound.Name}' matches no property",
                "Give the parameter the name and type of a property");
    }

    private static bool CanBeRead(JsonTypeInfo collection)
    {
        try
        {
            JsonSerializer.Deserialize(collection.Kind == JsonTypeInfoKind.Dictionary ? "{}" : "[]", collection);
            return true;
        }
        catch (NotSupportedException)
        {
            return false;
        }
    }

    /// <summary>It is read in reverse, and cannot be corrected in place.</summary>
    private static bool IsImmutableStack(Type type) => type.GetInterfaces().Append(type)
        .Any(one => one.IsGenericType && one.GetGenericTypeDefinition() == typeof(IImmutableStack<>));

    private Loss? FindInObject(JsonTypeInfo contract, string member)
    {
        if (FindInConstructor(contract, member) is { } loss) return loss;
        var hasOnlyHiddenState = contract.Type.IsValueType && !contract.Properties.Any(MemberSetters.IsRestored);
        if (hasOnlyHiddenState && contracts.HiddenStateOf(contract).Fields is [var first, ..])
            return new Loss(
                member, $"keeps its data in {TypeNames.Of(first)}, which is not stored", "Give its type a JsonConverter");
        return contracts.CheckedMembersOf(contract)
            .Select(stored => Find(stored.Property.PropertyType, stored.Name))
            .FirstOrDefault(found => found is not null);
    }

    private Loss? FindInDerived(JsonTypeInfo contract, string member) => contract.PolymorphismOptions?.DerivedTypes
        .Where(derived => !derived.DerivedType.IsAbstract)
        .Select(derived => Find(derived.DerivedType, member))
        .FirstOrDefault(found => found is not null);

    private Loss? FindInCollection(JsonTypeInfo contract, string member)
    {
        var isReadable = contract.PolymorphismOptions is not null || CanBeRead(contract);
        if (!isReadable || IsImmutableStack(contract.Type))
            return new Loss(
                member, $"has the type {TypeNames.Of(contract.Type)}, which JSON cannot restore",
                "Use a type such as List, IReadOnlyList, HashSet or Dictionary");
        if (contract.KeyType is { } key && contract.Type.IsGenericType && !IsKeyType(key))
            return new Loss(
                member, $"has keys of the type {TypeNames.Of(key)}, which JSON cannot restore",
                "Use strings, numbers, enums or GUIDs as keys");
        return CollectionClass.Of(contract.Type).Settable ?? Find(contract.ElementType!, member);
    }

    private bool IsKeyType(Type key) => key != typeof(object) && contracts.For(key).Kind == JsonTypeInfoKind.None;
}
