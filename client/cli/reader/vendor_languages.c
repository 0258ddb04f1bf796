/* SPDX-License-Identifier: Apache-2.0 */
/* WooCommerce writes its header in the language of whoever exports; the values stay English. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/reader/vendor.h"
#include "shard/base/identifier.h"

/* German, French, Spanish, Italian, Portuguese, Dutch, Polish, Swedish and Russian. */
/* clang-format off */
static const char vendor_regular_price[] =
    "Regulärer Preis|Normaler Preis|Tarif régulier|Prix régulier|Precio normal|Precio regular|Prezzo di listino|"
    "Preço|Preço normal|Reguliere prijs|Cena|Cena regularna|Ordinarie pris|Базовая цена";
static const char vendor_published[] =
    "Veröffentlicht|Publié|Publicado|Pubblicato|Gepubliceerd|Opublikowano|Opublikowany|Publicerad|Опубликован";
static const char vendor_in_stock[] =
    "Vorrätig?|Auf Lager?|En stock ?|¿En inventario?|¿En stock?|¿Existencias?|In stock?|Em estoque?|Em stock?|"
    "Op voorraad?|W magazynie?|Na stanie?|I lager?|В наличии?|Наличие";
static const char vendor_type[] = "Typ|Type|Tipo|Тип";

static const char *const vendor_names[][2] = {
    {"Regular price", vendor_regular_price},
    {"Published", vendor_published},
    {"In stock?", vendor_in_stock},
    {"Type", vendor_type},
    {"ID", "Identyfikator"},
    {"SKU", "Artikelnummer|UGS|COD|REF|Artikelnr|Артикул"},
    {"Description", "Beschreibung|Descripción|Descrizione|Descrição|Beschrijving|Opis|Beskrivning|Описание"},
    {"Short description", "Kurzbeschreibung|Description courte|Descripción corta|Breve descrizione|Descrição curta|"
                          "Korte beschrijving|Krótki opis|Kort beskrivning|Краткое описание"},
    {"Name", "Nom|Nombre|Nome|Naam|Nazwa|Namn|Имя"},
    {"Stock", "Lager|Bestand|Lagerbestand|Inventario|Existencias|Magazzino|Estoque|Voorraad|Stan magazynowy|Lagersaldo|Запасы"},
    {"Backorders allowed?", "Lieferrückstande erlaubt?|Lieferrückstände erlaubt?|"
     "Autoriser les commandes de produits en rupture ?|¿Permitir reservas de productos agotados?|"
     "Abilita gli ordini arretrati?|São permitidas encomendas?|Permitir encomendas pendentes?|"
     "Nabestellingen toestaan?|Pozwalać na zamówienia oczekujące (na dostawę do magazynu)?|Tillåt restnoteringar?|"
     "Возможен ли предзаказ?|Задержанный заказ возможен?"},
    {"Sale price", "Angebotspreis|Tarif promo|Prix promo|Precio rebajado|Precio de oferta|Prezzo in offerta|"
     "Preço promocional|Actieprijs|Cena promocyjna|Reapris|Акционная цена"},
    {"Categories", "Kategorien|Catégories|Categorías|Categorie|Categorias|Categorieën|Kategorie|Kategorier|Категории"},
    {"Tags", "Schlagwörter|Étiquettes|Etiquetas|Tag|Etichette|Tagi|Taggar|Метки"},
    {"Brands", "Marken|Marques|Marcas|Marchi|Merken|Marki|Бренды"},
    {"Parent", "Übergeordnetes Produkt|Übergeordnet|Superior|Principal|Genitore|Ascendente|Pai|Hoofd|"
     "Element nadrzędny|Nadrzędny|Förälder|Родительский"},
    {"GTIN, UPC, EAN, or ISBN", "GTIN, UPC, EAN oder ISBN|GTIN, UPC, EAN ou ISBN|GTIN, UPC, EAN o ISBN|"
     "GTIN, UPC, EAN of ISBN|GTIN, UPC, EAN lub ISBN|GTIN, UPC, EAN eller ISBN|GTIN, UPC, EAN или ISBN"},
};

/* The names of "Attribute 1 name" and the like, without their number. */
static const char *const vendor_numbered_names[][2] = {
    {"name", "Attribute name|Attribut Name|Nom de l'attribut|Nombre del atributo|Nome dell'attributo|"
     "Attributo nome|Nome do atributo|Atributo nome|Attribuut naam|Naam eigenschap|Nazwa atrybutu|Attribut namn|"
     "Название атрибута|Имя атрибута"},
    {"value(s)", "Attribute value(s)|Attribut Wert(e)|Valeur(s) de l'attribut|Valor(es) del atributo|"
     "Valore dell'attributo|Attributo valuta(e)|Valores do atributo|Atributo valor(es)|Attribuut waarde(n)|"
     "Waarde eigenschap|Wartości atrybutu|Attribut värde(n)|Значения атрибутов|Значение(-я) аттрибута(-ов)"},
};
/* clang-format on */

/* The English name of an attribute's column; false if it is none. */
static bool vendor_numbered_alias(const char *name, char out[MAPPING_ALIAS_BYTES])
{
    size_t before = strcspn(name, "0123456789"),
           digits = strspn(name + before, "0123456789");
    char rest[IDENTIFIER_BYTES_MAX];
    snprintf(rest, sizeof rest, "%.*s%s", (int)before, name, name + before + digits);
    for (size_t i = 0; digits > 0 && digits < 3 && i < 2; i++) {
        if (schema_listed(vendor_numbered_names[i][1], rest)) {
            snprintf(out, MAPPING_ALIAS_BYTES, "Attribute %ld %s",
                     strtol(name + before, NULL, 10) % 100, vendor_numbered_names[i][0]);
            return true;
        }
    }
    return false;
}

void vendor_translate(struct mapping *mapping)
{
    bool localized, typed, numbered;
    for (size_t i = 0; i < mapping->count; i++) {
        mapping->aliases[i][0] = '\0';
    }
    typed = mapping_column(mapping, vendor_type) >= 0;
    /* In a whole export the type follows the id, whatever it is called. */
    numbered = !typed && mapping_column(mapping, "ID|Identyfikator") == 0 &&
               mapping_column(mapping, "SKU") == 2 &&
               mapping_column(mapping, vendor_published) >= 0 &&
               mapping_column(mapping, vendor_in_stock) >= 0;
    localized = !mapping->no_vendor && mapping->nested_count == 0 &&
                (typed || numbered) && mapping_column(mapping, "Regular price") < 0 &&
                (mapping_column(mapping, vendor_published) >= 0 ||
                 mapping_column(mapping, vendor_in_stock) >= 0);
    for (size_t i = 0; localized && i < mapping->count; i++) {
        for (size_t n = 0; n < sizeof vendor_names / sizeof vendor_names[0]; n++) {
            if (schema_listed(vendor_names[n][1], mapping->names[i])) {
                snprintf(mapping->aliases[i], MAPPING_ALIAS_BYTES, "%s",
                         vendor_names[n][0]);
            }
        }
        (void)vendor_numbered_alias(mapping->names[i], mapping->aliases[i]);
    }
    /* The two dates of a sale follow the description, whatever they are called. */
    const int description = localized ? mapping_column(mapping, "Description") : -1;
    for (size_t i = 1;
         description >= 0 && i <= 2 && (size_t)description + 2 < mapping->count; i++) {
        const size_t column = (size_t)description + i;
        char words[SCHEMA_WORDS_BYTES];
        schema_words(mapping->names[column], words);
        if (schema_mentions(words, "dat|fecha|ía |ата ")) {
            snprintf(mapping->aliases[column], MAPPING_ALIAS_BYTES, "Date sale price %s",
                     i == 1 ? "starts" : "ends");
        }
    }
    if (localized && numbered) {
        snprintf(mapping->aliases[1], MAPPING_ALIAS_BYTES, "Type");
    }
}

void vendor_check_language(const struct mapping *mapping, struct row *row)
{
    bool mapped = mapping->no_vendor;
    for (size_t i = 0; i < mapping->rule_count; i++) {
        mapped = mapped || mapping->rules[i].verb == MAPPING_MAP;
    }
    /* Its first columns are the product's number, its type and its SKU. */
    if (mapping->vendor == NULL && mapping->count > 3 && !mapped &&
        mapping->schema->attributes && !mapping->schema->personal &&
        mapping->uses[1] == mapping_attribute && strcmp(mapping->names[0], "ID") == 0 &&
        !mapping_feeds(mapping, "price") &&
        schema_listed("simple|variable|variation", row->source->cells[1])) {
        row->ambiguous = true;
        (void)row_bad(
            row, "header",
            "this is a WooCommerce export in a language that is not known; export "
            "it in English, or name the columns with --map FIELD=COLUMN");
    }
}

void vendor_woocommerce_consult(struct mapping *mapping)
{
    for (size_t i = 0; i < mapping->count; i++) {
        char alias[MAPPING_ALIAS_BYTES];
        if (mapping->uses[i] == NULL && vendor_numbered_alias(mapping->names[i], alias)) {
            mapping->uses[i] = "consulted";
        }
    }
}
